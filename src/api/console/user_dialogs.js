// The dialogues that change users, and the one that switches the checks. The members judge names,
// rights and limits, so these send what was typed.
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

const ABOUT_RIGHTS = 'Such as write:app/ read:config/, with blanks between them. write includes read; read and write ' +
  'alone are for all keys; admin allows everything. In a prefix, %20 is a blank and %25 a percent sign.';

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
const rightsIn = field => field.value.split(/[ ,]+/).filter(Boolean);

/** @type {(dialog: Dialog, ...content: import('./dom.js').Child[]) => void} */
function present(dialog, ...content) {
  fill(dialog.body, ...content);
  dialog.body.querySelector('input')?.focus();
}

/** @type {(name: string, secret: string, remark: string) => void} */
function showToken(name, secret, remark) {
  const dialog = openDialog(`The token of ${nameOf(name)}`,
    {label: 'I have saved it', kind: 'primary', run: async () => dialog.element.close()});
  const field = input('new-token', secret, {readonly: true});
  present(dialog, labelled('Token', field, `It is shown only once: the cluster keeps only its hash. ${remark}`));
  dialog.cancel.hidden = true; // the token counts already
  field.select();
}

/** @param {() => unknown} changed */
export function addUser(changed) {
  const dialog = openDialog('Add a user', {label: 'Add', kind: 'primary', run});
  const name = input('name', '', {required: true}), rights = input('rights');

  async function run() {
    const added = await post('add', {name: encode(typed(name.value.trim())), rights: rightsIn(rights)});
    dialog.element.close();
    changed();
    showToken(added.name, added.token, added.checked ? '' : 'Nobody is checked until you switch checks on.');
  }

  present(dialog, labelled('Name', name), labelled('Rights', rights, ABOUT_RIGHTS));
}

/** @type {UserDialog} It grants before it revokes, so that no request fails in between. */
export function editRights({name, rights, roles}, changed) {
  const dialog = openDialog(`Rights of ${nameOf(name)}`, {label: 'Save', kind: 'primary', run});
  const field = input('rights', rights.join(' '));

  async function run() {
    const wanted = rightsIn(field);
    const granted = wanted.filter(right => !rights.includes(right));
    // The answer has them as the list spells them: a right in another spelling is not revoked.
    const kept = granted.length > 0 ? [...wanted, ...(await post('grant', {name, rights: granted})).rights] : wanted;
    const revoked = rights.filter(right => !kept.includes(right));
    const last = revoked.length > 0 ? await post('revoke', {name, rights: revoked}) : {};
    dialog.finish(last.notice ?? `Saved the rights of ${nameOf(name)}`);
    changed();
  }

  present(dialog, labelled('Own rights', field, ABOUT_RIGHTS),
    roles.length > 0 && el('p', 'soft', 'It also has the rights of its roles, which etcdctl changes.'));
}

/** @type {UserDialog} */
export function editLimits({name, limits}, changed) {
  const dialog = openDialog(`Limits of ${nameOf(name)}`, {label: 'Save', kind: 'primary', run});
  const [requests, bytes, watches] = /** @type {const} */ (['requests', 'write_bytes', 'watches'])
    .map(id => input(id, limits[id] > 0 ? String(limits[id]) : '', {placeholder: 'no limit'}));

  async function run() {
    const values = [requests, bytes, watches].map(field => [field.id, field.value.trim() || '0']);
    await post('limit', {name, ...Object.fromEntries(values)});
    dialog.finish(`Saved the limits of ${nameOf(name)}`);
    changed();
  }

  present(dialog, el('p', 'soft', 'Each member counts for itself.'), labelled('Requests a second', requests),
    labelled('Bytes written a second', bytes, 'Such as 512K or 1M.'), labelled('Open watches', watches));
}

/** @type {UserDialog} */
export function rotate({name, tokens}, changed) {
  const dialog = openDialog(`Make a new token for ${nameOf(name)}?`, {label: 'Make a token', kind: 'primary', run});

  async function run() {
    const made = await post('rotate', {name});
    dialog.element.close();
    changed();
    showToken(name, made.token, made.tokens > 1 ? 'End the old token when all its clients have this one.' : '');
  }

  present(dialog, el('p', '', tokens > 0 ? 'The old token lasts until you end it.' : 'It has no token so far.'));
}

/** @type {(which: 'old' | 'new') => UserDialog} That finishes a rotation, or cancels it. */
export const endToken = which => ({name}, changed) => {
  const dialog = openDialog(`End the ${which} token of ${nameOf(name)}?`, {label: 'End it', kind: 'danger', run});

  async function run() {
    await post('rotate', which === 'old' ? {name, finish: true} : {name, cancel: true});
    dialog.finish(`Ended the ${which} token of ${nameOf(name)}`);
    changed();
  }

  present(dialog, el('p', '', 'Clients that send it are refused at once.'));
};

/** @type {UserDialog} */
export function removeUser({name}, changed) {
  const dialog = openDialog(`Remove ${nameOf(name)}?`, {label: 'Remove', kind: 'danger', run});

  async function run() {
    await post('remove', {name});
    dialog.finish(`Removed ${nameOf(name)}`);
    changed();
  }

  present(dialog, el('p', '', 'Its tokens, password, rights and limits end at once. This cannot be undone.'));
}

// ---- the switch. Afterwards the page is loaded again, since its user is another ----

function switchChecksOn() {
  const dialog = openDialog('Switch checks on?', {label: 'Switch on', kind: 'primary', run});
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

  present(dialog, el('p', '', 'Every client will need the token, password or certificate of a user, at once.'),
    labelled('Token of an administrator', field, 'It shows that you will still get in. A certificate serves, too.'));
}

function switchChecksOff() {
  const dialog = openDialog('Switch checks off?', {label: 'Switch off', kind: 'danger', run});

  async function run() {
    await post('checks', {on: false});
    setToken('');
    location.reload();
  }

  present(dialog, el('p', '', 'Every client that gets in may then read and change everything. The users are kept.'));
}

/** @param {boolean} isOn As they are to be. */
export const switchChecks = isOn => isOn ? switchChecksOn() : switchChecksOff();
