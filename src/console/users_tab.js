// The tab Users: the response of /users, with the buttons that change it.
import {HOME, askJson, asFailure, pause} from './api.js';
import {badge, button, el, emptyState, fill, notice} from './dom.js';
import {leader} from './members.js';
import {editPassword} from './password_dialog.js';
import {user as self} from './session.js';
import {table} from './table.js';
import {addUser, editLimits, editPermissions, endToken, nameOf, removeUser, rotate,
  setAuthentication} from './user_dialogs.js';
import {age, count, list, moment, number, size} from './words.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./user_dialogs.js').User} User
 * @typedef {{checked: boolean, switch: boolean, file: boolean, users: User[], roles: Record<string, string[]>,
 *   unheard: string[], old_token_unheard?: string[]}} Users
 */

const POLL_MS = 5000, ROWS_MAX = 200, PERMISSIONS_MAX = 20;

/** @type {(rights: string[]) => Child[]} */
const permissionList = rights => [
  ...rights.slice(0, PERMISSIONS_MAX).map(permission => el('span', 'permission mono', permission)),
  rights.length > PERMISSIONS_MAX && el('span', 'soft', `and ${number(rights.length - PERMISSIONS_MAX)} more`),
];

/** @type {(all: Users, user: User) => Child} */
const permissionsOf = (all, {rights, roles}) => rights.length + roles.length === 0 ? el('span', 'soft', 'none') :
  el('div', 'field', rights.length > 0 && el('div', 'row', ...permissionList(rights)), ...roles.map(role =>
    el('div', 'row', el('span', 'soft', 'role ', el('bdi', '', nameOf(role))),
      ...permissionList(all.roles[role] ?? []))));

/** @param {User} user */
const proofOf = ({tokens, password}) =>
  [tokens === 1 && 'token', tokens > 1 && `${tokens} tokens`, password && 'password'].filter(Boolean).join(', ');

/** @type {(label: string, time?: string, isExpired?: boolean) => Child} */
const expiryLine = (label, time, isExpired) => time &&
  el('div', 'soft', label, isExpired ? badge('bad', 'expired') : 'until', ` ${moment(new Date(time))}`);

/** @type {(user: User) => Child[]} */
const expiriesOf = user => [expiryLine(user.tokens > 1 ? 'old token ' : '', user.expires, user.expired),
  expiryLine('new token ', user.new_token_expires, user.new_token_expired)];

/** @type {(all: Users, user: User) => Child} */
function oldTokenOf({old_token_unheard: unheard = []}, {old_token_last_use_ms: ms}) {
  return ms !== undefined && el('div', 'soft', ms === null ? 'old token not seen' : `old token used ${age(ms)} ago`,
    unheard.length > 0 && `; unknown on ${list(unheard)}`);
}

/** @param {User} user */
function limitsOf({limits: {requests, write_bytes: bytes, watches}}) {
  const texts = [requests > 0 && `${count(requests, 'request')}/s`, bytes > 0 && `${size(bytes)}/s`,
    watches > 0 && count(watches, 'watch', 'watches')].filter(Boolean);
  return texts.length > 0 ? el('div', '', ...texts.map(text => el('div', '', text))) : el('span', 'soft', 'none');
}

/** @type {(user: User, changed: () => unknown) => Child} */
function actionsOf(user, changed) {
  /** @type {(label: string, open: (user: User, changed: () => unknown) => void, kind?: string) => Child} */
  const action = (label, open, kind = 'quiet') => button(label, () => open(user, changed), kind);
  const isOfStore = user.source === 'store', isChangeable = isOfStore && !user.hidden, isRotating = user.tokens > 1;
  return el('div', 'row',
    isChangeable && action('Permissions', editPermissions),
    !user.hidden && action('Limits', editLimits),
    isChangeable && action('Password', editPassword),
    isChangeable && !isRotating && action('Rotate', rotate),
    isChangeable && isRotating && action('Revoke old token', endToken('old')),
    isChangeable && isRotating && action('Revoke new token', endToken('new')),
    isOfStore && action('Remove', removeUser, 'quiet risky'));
}

/** @type {(all: Users, users: User[], changed: () => unknown) => HTMLElement} */
const userTable = (all, users, changed) => table([
  ['Name', user => el('b', '', el('bdi', '', nameOf(user.name)))],
  ['Source', user => el('span', 'word', user.source, ' ', user.hidden && badge('warn', 'shadowed'))],
  ['Credentials', user => el('div', '', el('span', 'word', proofOf(user) || '–'), oldTokenOf(all, user),
    ...expiriesOf(user))],
  ['Permissions', user => permissionsOf(all, user)],
  ['Rate limits', user => el('div', 'word', limitsOf(user))],
  ['Last use', ({last_use_ms: ms}) => ms === null ? el('span', 'soft', 'not seen') : `${age(ms)} ago`, 'number'],
  ['Actions', user => actionsOf(user, changed), 'actions'],
], users);

/** @type {(all: Users, sought: string, changed: () => unknown) => Child[]} */
function report(all, sought, changed) {
  const found = all.users.filter(user => nameOf(user.name).toLowerCase().includes(sought.toLowerCase()));
  const none = sought ? emptyState('No matching users') :
    emptyState('There are no users', 'Add an administrator first, then enable authentication.');
  return [
    el('div', '',
      !all.checked && notice('warn', el('b', '', 'Authentication is disabled. '),
        'Permissions have no effect until it is enabled.'),
      all.unheard.length > 0 && notice('warn', `Last use does not include requests to ${list(all.unheard)}.`)),
    el('section', {class: 'card', 'aria-label': 'Users'},
      found.length > 0 ? userTable(all, found.slice(0, ROWS_MAX), changed) : none,
      found.length > ROWS_MAX && el('p', 'soft', `${ROWS_MAX} of ${number(found.length)}: search for the others.`)),
    all.file && el('p', 'soft',
      'Users from the users file (-users) have no passwords, and only their rate limits can be changed here.'),
  ];
}

/** @type {import('./route.js').Tab} */
export function usersTab(root) {
  const tools = el('div', 'row'), problem = el('div', {role: 'alert'}), body = el('div', {id: 'users'});
  const search = el('input', {id: 'search', type: 'search', placeholder: 'Search', 'aria-label': 'Search names'});
  root.append(el('div', 'row heading', el('h1', '', 'Users'), el('span', 'spacer'), self.admin && search, tools),
    problem, body);

  return async (_, signal) => {
    if (!self.admin) {
      fill(body, el('div', 'card', emptyState('Permission denied', `${self.name} lacks the admin permission.`)));
      return;
    }

    /** @param {Users} all */
    function draw(all) {
      const isOn = all.switch;
      search.oninput = () => draw(all);
      fill(tools, !all.file && button(`${isOn ? 'Disable' : 'Enable'} authentication`, () => setAuthentication(!isOn)),
        button('Add user', () => addUser(load), 'primary'));
      fill(body, ...report(all, search.value.trim(), load));
    }

    async function load() {
      try {
        draw(await askJson(HOME + (leader() ? 'users' : 'users?stale'), {signal}));
        fill(problem);
      } catch (error) {
        if (!signal.aborted) fill(problem, notice('bad', asFailure(error).message));
      }
    }

    for (fill(body, el('p', 'soft', 'Loading…')); !signal.aborted; await pause(POLL_MS)) await load();
  };
}
