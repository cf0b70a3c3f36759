// The dialogues that change users, and the one that enables or disables authentication. The members judge names,
// permissions and rate limits, so these send what was typed.
import {asFailure} from './api.js';
import {decode, encode, shown, typed} from './bytes.js';
import {openDialog} from './dialog.js';
import {el, fill} from './dom.js';
import {setToken, token} from './session.js';
import {postToLeader} from './writes.js';

/**
 * A row of /users. Names and prefixes are percent-encoded.
 * @typedef {{name: string, source: string, hidden: boolean, rights: string[], roles: string[], tokens: number,
 *   password: boolean, limits: {requests: number, write_bytes: number, watches: number},
 *   last_use_ms: number | null, old_token_last_use_ms?: number | null}} User
 * @typedef {(user: User, changed: () => unknown) => void} UserDialog It calls `changed` after a change.
 * @typedef {import('./dialog.js').Dialog} Dialog
 */

const ABOUT_PERMISSIONS = 'Separate permissions with spaces, for example write:app/ read:config/. ' +
  'write includes read. Without a prefix, read and write apply to all keys. admin allows everything. ' +
  'In a prefix, %20 is a space and %25 is a percent sign.';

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

/** @type {(name: string, secret: string, remark: string) => void} */
function showToken(name, secret, remark) {
  const dialog = openDialog(`Token for ${nameOf(name)}`,
    {label: 'I have saved it', kind: 'primary', run: async () => dialog.element.close()});
  const field = input('new-token', secret, {readonly: true});
  present(dialog, labelled('Token', field, `It is shown only once: the cluster stores only its hash. ${remark}`));
  dialog.cancel.hidden = true; // the token counts already
  field.select();
}

/** @param {() => unknown} changed */
export function addUser(changed) {
  const dialog = openDialog('Add a user', {label: 'Add', kind: 'primary', run});
  const name = input('name', '', {required: true}), rights = input('rights');

  async function run() {
    const added = await post('add', {name: encode(typed(name.value.trim())), rights: permissionsIn(rights)});
    dialog.element.close();
    changed();
    showToken(added.name, added.token, added.checked ? '' : 'It has no effect until you enable authentication.');
  }

  present(dialog, labelled('Name', name), labelled('Permissions', rights, ABOUT_PERMISSIONS));
}

/** @type {UserDialog} It grants before it revokes, so that no request fails in between. */
export function editPermissions({name, rights, roles}, changed) {
  const dialog = openDialog(`Permissions for ${nameOf(name)}`, {label: 'Save', kind: 'primary', run});
  const field = input('rights', rights.join(' '));

  async function run() {
    const wanted = permissionsIn(field);
    const granted = wanted.filter(permission => !rights.includes(permission));
    // The response has them as the list spells them: a permission in another spelling is not revoked.
    const kept = granted.length > 0 ? [...wanted, ...(await post('grant', {name, rights: granted})).rights] : wanted;
    const revoked = rights.filter(permission => !kept.includes(permission));
    const last = revoked.length > 0 ? await post('revoke', {name, rights: revoked}) : {};
    dialog.finish(last.notice ?? `Saved the permissions for ${nameOf(name)}`);
    changed();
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

/** @type {UserDialog} */
export function rotate({name, tokens}, changed) {
  const dialog = openDialog(`Create a new token for ${nameOf(name)}?`, {label: 'Create token', kind: 'primary', run});

  async function run() {
    const made = await post('rotate', {name});
    dialog.element.close();
    changed();
    showToken(name, made.token, made.tokens > 1 ? 'Revoke the old token once all clients use the new token.' : '');
  }

  present(dialog, el('p', '',
    tokens > 0 ? 'The old token is valid until you revoke it.' : 'The user has no token yet.'));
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
