// The dialogues that change users, and the one that enables or disables authentication. The members judge names,
// permissions and rate limits, so these send what was typed.
import {Failure, HOME, askJson, asFailure} from './api.js';
import {decode, encode, shown, typed} from './bytes.js';
import {isOutcomeUnknown, openDialog} from './dialog.js';
import {button, el, fill} from './dom.js';
import {setToken, token} from './session.js';
import {moment} from './words.js';
import {postToLeader} from './writes.js';

/**
 * A row of /users. Names and prefixes are percent-encoded.
 * @typedef {{name: string, source: string, hidden: boolean, rights: string[], roles: string[], tokens: number,
 *   password: boolean, limits: {requests: number, write_bytes: number, watches: number},
 *   last_use_ms: number | null, old_token_last_use_ms?: number | null,
 *   expires?: string, new_token_expires?: string, expired?: boolean, new_token_expired?: boolean}} User
 * @typedef {{name: string, token: string, tokens: number, checked: boolean, expires?: string,
 *   new_token_expires?: string}} Issued The response that has a new token.
 * @typedef {(user: User, changed: () => unknown) => void} UserDialog It calls `changed` after a change.
 * @typedef {import('./dialog.js').Dialog} Dialog
 */

const ABOUT_PERMISSIONS = 'Separate permissions with spaces, for example write:app/ read:config/. ' +
  'write includes read. Without a prefix, read and write apply to all keys. admin allows everything. ' +
  'In a prefix, %20 is a space and %25 is a percent sign.';
const SECONDS_IN = {minutes: 60, hours: 3600, days: 86400};
const OK = 200;

/** @type {(encoded: string) => string} */
export const nameOf = encoded => shown(decode(encoded));

/** @type {(path: string, body: object) => Promise<any>} */
const post = (path, body) => postToLeader(`users/${path}`, JSON.stringify(body));

/** @type {(id: string, value?: string, more?: import('./dom.js').Attributes) => HTMLInputElement} */
const input = (id, value = '', more = {}) =>
  el('input', {id, value, class: 'mono', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...more});

/** @type {(label: string, field: HTMLInputElement, about?: string) => HTMLElement} */
const labelled = (label, field, about) =>
  el('div', 'field', el('label', {for: field.id}, label), field, about && el('p', 'soft', about));

/** @type {(field: HTMLInputElement) => string[]} */
const permissionsIn = field => field.value.split(/[ ,]+/).filter(Boolean);

/** @type {(dialog: Dialog, ...content: import('./dom.js').Child[]) => void} */
function present(dialog, ...content) {
  fill(dialog.body, ...content);
  dialog.body.querySelector('input')?.focus();
}

/**
 * The fields for a token's lifetime. `ttl` returns seconds, or undefined if nothing was entered.
 * @type {(least: number, placeholder: string, about: string) => {element: HTMLElement, ttl: () => number | undefined}}
 */
function lifetimeFields(least, placeholder, about) {
  const amount = input('ttl', '', {type: 'number', min: least, placeholder});
  const unit = el('select', {id: 'ttl-unit', 'aria-label': 'Unit of the lifetime'}, ...Object.entries(SECONDS_IN)
    .map(([name, seconds]) => el('option', {value: seconds, selected: name === 'days'}, name)));
  return {
    element: el('div', 'field', el('label', {for: amount.id}, 'Token expires after'), el('div', 'row', amount, unit),
      el('p', 'soft', about)),
    ttl: () => amount.value === '' ? undefined : Number(amount.value) * Number(unit.value),
  };
}

/** @param {Issued} issued */
const expiryOf = issued => issued.tokens > 1 ? issued.new_token_expires : issued.expires;

/**
 * A leader of release 0.9.0 ignores `ttl`. Its token would never expire, so it is not shown.
 * @type {(path: string, body: {name: string, rights?: string[], ttl?: number}) => Promise<Issued>}
 */
async function issueToken(path, body) {
  const issued = await post(path, body);
  if (body.ttl && !expiryOf(issued)) {
    throw new Failure(OK, 'The leader runs an older release and ignored the lifetime, so the token was discarded. ' +
      `${path === 'add' ? 'Remove the user' : 'Revoke the new token'}, and upgrade all members.`);
  }
  return issued;
}

/** @type {(issued: Issued, remark: string) => void} */
function showToken(issued, remark) {
  const {name, token: secret} = issued, expiry = expiryOf(issued);
  const dialog = openDialog(`Token for ${nameOf(name)}`, {
    label: 'I have saved it', kind: 'primary', run: async () => dialog.element.close(),
    isWrite: () => false, mayLeave: () => false, isUnsaved: () => true,
  });
  // The Enter that has asked for the token may come twice.
  const field = input('new-token', secret, {readonly: true, onkeydown: event => event.key !== 'Enter'});
  const outcome = el('span', {role: 'status', class: 'soft'});

  // navigator.clipboard exists only for localhost and https.
  function copy() {
    field.select();
    fill(outcome, document.execCommand('copy') ? 'Copied.' : 'The browser denied clipboard access.');
  }

  present(dialog, labelled('Token', field, `It is shown only once: the cluster stores only its hash. ${remark}`),
    el('div', 'row', button('Copy', copy), outcome),
    el('p', '', expiry ? `It expires at ${moment(new Date(expiry))}.` : 'It does not expire.'));
  dialog.element.classList.add('stays'); // its user may need it to sign in again
  dialog.cancel.hidden = true; // the token counts already
  field.select();
}

/** @param {() => unknown} changed */
export function addUser(changed) {
  const dialog = openDialog('Add a user', {label: 'Add', kind: 'primary', run,
    ifUnknown: 'If the user appears in the list, its token is lost: remove the user, and add it again.'});
  const name = input('name', '', {required: true}), rights = input('rights');
  const lifetime = lifetimeFields(1, 'never', 'The user remains after its token has expired.');

  async function run() {
    const added = await issueToken('add',
      {name: encode(typed(name.value.trim())), rights: permissionsIn(rights), ttl: lifetime.ttl()});
    dialog.element.close();
    changed();
    showToken(added, added.checked ? '' : 'It has no effect until you enable authentication.');
  }

  present(dialog, labelled('Name', name), labelled('Permissions', rights, ABOUT_PERMISSIONS), lifetime.element);
}

/** @type {(name: string) => Promise<string[]>} */
async function permissionsOf(name) {
  /** @type {{users: User[]}} */
  const {users} = await askJson(`${HOME}users`);
  return users.find(user => user.name === name && user.source === 'store')?.rights ?? [];
}

/** @type {(all: string[], others: string[]) => string[]} */
const without = (all, others) => all.filter(permission => !others.includes(permission));

/**
 * Takes back a grant after the revocation that belongs to it has failed.
 * @type {(name: string, granted: string[], failure: Failure) => Promise<Failure>} It returns what to tell.
 */
async function takeBack(name, granted, failure) {
  if (granted.length === 0) return failure;
  const isUndone = !isOutcomeUnknown(failure) &&
    await post('revoke', {name, rights: granted}).then(() => true, () => false);
  const state = isUndone ? 'Nothing was changed.' : `But this part was saved: the grant of ${granted.join(' ')}.`;
  return new Failure(failure.status, `${failure.message} ${state}`, failure.fields);
}

/** @type {UserDialog} It grants before it revokes, so that no request of the user fails in between. */
export function editPermissions({name, rights, roles}, changed) {
  const dialog = openDialog(`Permissions for ${nameOf(name)}`, {label: 'Save', kind: 'primary', run});
  const field = input('rights', rights.join(' '));
  const own = new Set(rights); // and all that it has tried to grant; others may grant more meanwhile

  async function run() {
    const held = await permissionsOf(name); // an earlier attempt may have done a part
    const wanted = permissionsIn(field), added = without(wanted, held);
    for (const permission of added) own.add(permission);
    // The response has them as the list spells them: a permission in another spelling is not revoked.
    const granted = added.length > 0 ? (await post('grant', {name, rights: added})).rights : [];
    for (const permission of granted) own.add(permission);
    const revoked = without(held, [...wanted, ...granted]).filter(permission => own.has(permission));
    try {
      const last = revoked.length > 0 ? await post('revoke', {name, rights: revoked}) : {};
      dialog.finish(last.notice ?? `Saved the permissions for ${nameOf(name)}`);
    } catch (error) {
      throw await takeBack(name, without(granted, held), asFailure(error));
    } finally {
      changed();
    }
  }

  present(dialog, labelled('Direct permissions', field, ABOUT_PERMISSIONS),
    roles.length > 0 && el('p', 'soft', 'The user also has permissions from roles. Use etcdctl to change roles.'));
}

/** @type {UserDialog} */
export function editLimits({name, limits}, changed) {
  const dialog = openDialog(`Rate limits for ${nameOf(name)}`, {label: 'Save', kind: 'primary', run});
  const [requests, bytes, watches] = /** @type {const} */ (['requests', 'write_bytes', 'watches'])
    .map(id => input(id, limits[id] > 0 ? String(limits[id]) : '', {placeholder: 'no limit'}));

  async function run() {
    const values = [requests, bytes, watches].map(field => [field.id, field.value.trim() || '0']);
    await post('limit', {name, ...Object.fromEntries(values)});
    dialog.finish(`Saved the rate limits for ${nameOf(name)}`);
    changed();
  }

  present(dialog, el('p', 'soft', 'Limits apply per member.'), labelled('Requests per second', requests),
    labelled('Bytes written per second', bytes, 'For example, 512K or 1M.'), labelled('Open watches', watches));
}

/** @param {User} user */
function aboutOldToken({tokens, expires, expired}) {
  if (tokens === 0) return 'The user has no token yet.';
  if (expired) return 'The old token has expired, and is replaced immediately.';
  return `The old token is valid until ${expires ? `${moment(new Date(expires))}, or until ` : ''}you revoke it.`;
}

/** @type {UserDialog} */
export function rotate(user, changed) {
  const {name, expires} = user;
  const dialog = openDialog(`Create a new token for ${nameOf(name)}?`, {label: 'Create token', kind: 'primary', run,
    ifUnknown: 'If the list shows a new token, that token is lost: revoke it, and create another.'});
  const lifetime = expires ?
    lifetimeFields(0, 'as before', 'By default, it has the lifetime of the old token. With 0, it never expires.') :
    lifetimeFields(0, 'never', 'By default, it never expires.');

  async function run() {
    const made = await issueToken('rotate', {name, ttl: lifetime.ttl()});
    dialog.element.close();
    changed();
    showToken(made, made.tokens > 1 ? 'Revoke the old token once all clients use the new token.' : '');
  }

  present(dialog, el('p', '', aboutOldToken(user)), lifetime.element);
}

/** @type {(which: 'old' | 'new') => UserDialog} That finishes a rotation, or cancels it. */
export const endToken = which => ({name}, changed) => {
  const dialog = openDialog(`Revoke the ${which} token of ${nameOf(name)}?`,
    {label: 'Revoke', kind: 'danger', run});

  async function run() {
    await post('rotate', which === 'old' ? {name, finish: true} : {name, cancel: true});
    dialog.finish(`Revoked the ${which} token of ${nameOf(name)}`);
    changed();
  }

  present(dialog, el('p', '', 'Clients that use this token will be rejected immediately.'));
};

/** @type {UserDialog} */
export function removeUser({name}, changed) {
  const dialog = openDialog(`Remove ${nameOf(name)}?`, {label: 'Remove', kind: 'danger', run});

  async function run() {
    await post('remove', {name});
    dialog.finish(`Removed ${nameOf(name)}`);
    changed();
  }

  present(dialog, el('p', '',
    "The user's tokens, password, permissions and rate limits are deleted immediately. This cannot be undone."));
}

// ---- the authentication setting. Afterwards the page is loaded again, since its user is another ----

function enableAuthentication() {
  const dialog = openDialog('Enable authentication?', {label: 'Enable', kind: 'primary', run});
  const field = input('admin-token', '', {type: 'password', pattern: '\\s*[!-~]*\\s*'});

  async function run() {
    const before = token;
    setToken(field.value.trim());
    try {
      await post('checks', {on: true});
    } catch (error) {
      setToken(before);
      throw asFailure(error);
    }
    location.reload();
  }

  present(dialog, el('p', '', "Every client will immediately need a user's token, password or certificate."),
    labelled('Administrator token', field, 'This verifies that you will keep access. A certificate also works.'));
}

function disableAuthentication() {
  const dialog = openDialog('Disable authentication?', {label: 'Disable', kind: 'danger', run});

  async function run() {
    await post('checks', {on: false});
    setToken('');
    location.reload();
  }

  present(dialog, el('p', '', 'Any client on a member\'s machine or a trusted network may then read and change ' +
    'everything, and other clients are refused. The users are kept.'));
}

/** @param {boolean} isOn As they are to be. */
export const setAuthentication = isOn => isOn ? enableAuthentication() : disableAuthentication();
