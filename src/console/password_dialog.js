// The dialogues that set and remove a user's password, with etcd's UserChangePassword.
import {Failure, HOME, askJson} from './api.js';
import {openDialog} from './dialog.js';
import {button, el, fill, notice} from './dom.js';
import {user as self} from './session.js';
import {nameOf} from './user_dialogs.js';

/** @typedef {import('./user_dialogs.js').User} User */

const OK = 200, BAD_REQUEST = 400;

/** @type {(encoded: string) => string} The etcd API takes a name as text. */
function textOf(encoded) {
  try {
    return decodeURIComponent(encoded);
  } catch {
    throw new Failure(BAD_REQUEST, 'The name is not UTF-8 text. Use etcdctl user passwd.');
  }
}

/** @type {(user: User, password: string) => Promise<unknown>} An empty password removes the old one. */
const sendPassword = ({name}, password) =>
  askJson(`${HOME}v3/auth/user/changepw`, {body: JSON.stringify({name: textOf(name), password})});

/** @param {User} user As in etcd, the call succeeds without an effect for such a user. */
async function refusePasswordless({name}) {
  /** @type {{users: User[]}} */
  const {users} = await askJson(`${HOME}users`);
  if (users.some(user => user.name === name && !user.password))
    throw new Failure(OK, "This user was added with etcdctl's --no-password, and cannot have a password.");
}

/** @param {User} user */
const isSelf = user => nameOf(user.name) === self.name;

/** @param {User} user */
const aboutLogins = user => isSelf(user) ?
  'If you have signed in with a password, you will have to sign in again. Your tokens remain valid.' :
  "This ends the user's logins with the old password. Its tokens remain valid.";

/** @type {(id: string) => HTMLInputElement} */
const passwordField = id => el('input', {id, type: 'password', required: true, autocomplete: 'new-password'});

/** @type {import('./user_dialogs.js').UserDialog} */
function removePassword(user, changed) {
  const dialog = openDialog(`Remove the password of ${nameOf(user.name)}?`, {label: 'Remove', kind: 'danger', run});

  async function run() {
    await sendPassword(user, '');
    dialog.finish(`Removed the password of ${nameOf(user.name)}`);
    changed();
  }

  fill(dialog.body, el('p', '', aboutLogins(user)), user.tokens === 0 &&
    notice('warn', `${isSelf(user) ? 'You have' : 'The user has'} no token, and will need a certificate to sign in.`));
}

/** @type {import('./user_dialogs.js').UserDialog} */
export function editPassword(user, changed) {
  const password = passwordField('new-password'), repeated = passwordField('repeated-password');
  const dialog = openDialog(`Password for ${nameOf(user.name)}`,
    {label: 'Set password', kind: 'primary', run, ifUnknown: 'It is safe to set the password again.'});

  async function run() {
    if (password.value !== repeated.value) return dialog.tell(notice('bad', 'The passwords do not match.'));
    await sendPassword(user, password.value);
    if (!user.password) await refusePasswordless(user);
    dialog.finish(`Set the password of ${nameOf(user.name)}`);
    changed();
  }

  function offerRemoval() {
    dialog.element.close();
    removePassword(user, changed);
  }

  fill(dialog.body,
    el('div', 'field', el('label', {for: password.id}, 'New password'), password),
    el('div', 'field', el('label', {for: repeated.id}, 'Repeat the new password'), repeated),
    user.password && el('p', 'soft', aboutLogins(user)),
    user.password && el('div', 'row', button('Remove password…', offerRemoval, 'quiet risky')));
  password.focus();
}
