// The user's token and permissions. The members check the permissions; the console knows them only
// so that it offers nothing that they would refuse.
import {decode} from './bytes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {{name: string | null, admin: boolean, read: Bytes[], write: Bytes[]}} User
 */

const TOKEN_ITEM = 'raftd-token';

/** @type {User} */
export const user = {name: null, admin: false, read: [], write: []};

// A browser that blocks the data of sites refuses sessionStorage. The token then lasts until the
// page is loaded again.
/** @returns {Storage | null} */
function storage() {
  try {
    return sessionStorage;
  } catch {
    return null;
  }
}

export let token = storage()?.getItem(TOKEN_ITEM) ?? '';

/** @param {string} text Empty: the token is forgotten. */
export function setToken(text) {
  token = text;
  if (text) storage()?.setItem(TOKEN_ITEM, text);
  else storage()?.removeItem(TOKEN_ITEM);
}

/** Requests still have the token, but it does not outlast this page. */
export const forgetStoredToken = () => storage()?.removeItem(TOKEN_ITEM);

/** Whether the token is a login token that expires (auth/timed_token.h). */
export const hasTimedToken = () => token.startsWith('t.');

/** @param {User} response Of /user, with encoded prefixes. */
export function setUser({name, admin, read, write}) {
  Object.assign(user, {name, admin, read: read.map(decode), write: write.map(decode)});
}

/** @param {Bytes} key Or a prefix. */
export const mayRead = key => user.read.some(prefix => key.startsWith(prefix));
/** @param {Bytes} key Or a prefix. */
export const mayWrite = key => user.write.some(prefix => key.startsWith(prefix));

/** @type {(prefix: Bytes) => Bytes[]} The shortest prefixes within it that the user may read. */
export const readableWithin = prefix => user.read.filter((own, i) =>
  own.startsWith(prefix) && !user.read.slice(0, i).some(earlier => own.startsWith(earlier)));
