// Signing in with a password or a token, and signing out. A password is exchanged for a login token,
// and not kept.
import {HOME, UNAUTHORIZED, asFailure, askJson, pause} from './api.js';
import {button, el, fill, notice} from './dom.js';
import {reader} from './members.js';
import {forgetStoredToken, hasTimedToken, setToken, setUser, token, user} from './session.js';
import {postToLeader} from './writes.js';

/** @typedef {import('./api.js').Failure} Failure */

const CAUSES_OF_TOKENS = ['needs_token', 'needs_token_or_certificate'];
const INVALID_ARGUMENT = 3; // the gRPC status of a failed login
const RETRY_MS = 2000, USER_POLL_MS = 2000, TIMEOUT_MS = 4000;
const UNRESTRICTED = {name: null, admin: true, read: [''], write: ['']};

/** @type {(label: string, field: HTMLInputElement) => HTMLElement} */
const labelled = (label, field) => el('div', 'field', el('label', {for: field.id}, label), field);

/**
 * @param {(token: string) => void} accept
 * @param {(message: string) => void} tell
 */
function passwordForm(accept, tell) {
  const name = el('input', {id: 'login-name', required: true, autocomplete: 'username', autocapitalize: 'none'});
  const password = el('input', {id: 'password', type: 'password', autocomplete: 'current-password'});
  const submit = el('button', 'primary', 'Sign in');

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    const body = JSON.stringify({name: name.value, password: password.value});
    password.value = '';
    submit.disabled = true;
    tell('');
    try {
      accept((await askJson(HOME + 'v3/auth/authenticate', {body})).token);
    } catch (error) {
      const failure = asFailure(error);
      tell(failure.fields.code === INVALID_ARGUMENT ? 'The user name or the password is wrong.' : failure.message);
      password.focus();
    } finally {
      submit.disabled = false;
    }
  }

  return el('form', {onsubmit}, labelled('User name', name), labelled('Password', password), submit);
}

/** @param {(token: string) => void} accept */
function tokenForm(accept) {
  const field = el('input', {id: 'token', type: 'password', required: true, pattern: '\\s*[!-~]+\\s*',
    title: 'A token contains only ASCII letters, digits and punctuation.', autocomplete: 'current-password'});

  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    accept(field.value.trim());
  }

  return el('form', {onsubmit}, labelled('Token', field), el('button', '', 'Sign in with a token'));
}

/** @type {(failure: Failure) => string} */
function explain(failure) {
  if (failure.causeCode === 'token_expired') return 'This token has expired. Ask an administrator for a new one.';
  if (!CAUSES_OF_TOKENS.includes(failure.causeCode)) return failure.message;
  if (hasTimedToken()) return 'Your login has ended. It may have expired, or your password may have been changed.';
  return token && 'The cluster does not accept this token. It may have expired or been revoked.';
}

/** @type {(main: HTMLElement, failure: Failure) => Promise<string>} Resolves with a token to try. */
const askForToken = (main, failure) => new Promise(resolve => {
  const alert = el('div', {role: 'alert'});
  /** @param {string} message */
  const tell = message => fill(alert, message && notice('bad', message));

  tell(explain(failure));
  setToken('');
  main.replaceChildren(el('div', 'card sign-in', el('h1', '', 'Sign in'), alert,
    passwordForm(resolve, tell), tokenForm(resolve),
    el('p', 'soft', 'Credentials are sent only to cluster members. Closing this tab forgets them.')));
  main.querySelector('input')?.focus();
});

// A server that has not joined knows no users, but may show its status to anybody. If its cluster
// turns out to require credentials, a rejection ends that session.
async function askForUser() {
  try {
    return await askJson(HOME + 'user');
  } catch (error) {
    if (asFailure(error).fields.error !== 'not_ready') throw error;
    await askJson(HOME + 'status');
    return UNRESTRICTED;
  }
}

/**
 * Shows the forms, until the cluster has identified the user.
 * @param {HTMLElement} main
 * @param {Failure | null} rejection It has ended the previous session.
 */
export async function signIn(main, rejection) {
  // HOME may still accept a token that has expired at another member.
  if (rejection && hasTimedToken()) setToken(await askForToken(main, rejection));
  for (;;) {
    const failure = await askForUser().then(setUser, asFailure);
    if (!failure) return;
    if (failure.status === UNAUTHORIZED) {
      setToken(await askForToken(main, failure));
    } else {
      main.replaceChildren(notice('bad', failure.message));
      await pause(RETRY_MS);
    }
  }
}

/**
 * Keeps `user` up to date until the signal. The polls of members.js report any failure.
 * @param {() => void} changed
 * @param {AbortSignal} signal
 */
export async function followUser(changed, signal) {
  for (await pause(USER_POLL_MS); !signal.aborted; await pause(USER_POLL_MS)) {
    const before = JSON.stringify(user);
    await askJson(reader() + 'user', {signal, timeoutMs: TIMEOUT_MS}).then(setUser, asFailure);
    if (JSON.stringify(user) !== before) changed();
  }
}

/** @returns {Promise<Failure | null>} Why the login may still be valid. */
async function endLogin() {
  const failure = await postToLeader('user/sign-out').then(() => null, asFailure);
  if (failure?.status === UNAUTHORIZED) return null; // it has ended already
  return hasTimedToken() ? failure : null; // a user's own token is not a login
}

/**
 * Ends the login on all members, and forgets the token even if that fails. Loading the page again
 * leaves nothing of what the user could see.
 * @param {HTMLElement} main
 */
export async function signOut(main) {
  const reload = () => location.reload();

  forgetStoredToken();
  document.title = 'raftd';
  main.replaceChildren(el('p', 'soft', 'Signing out…'));
  const failure = await endLogin();
  setToken('');
  if (!failure) return reload();
  main.replaceChildren(el('div', 'card sign-in', el('h1', '', 'The login may still be valid'),
    el('div', {role: 'alert'}, notice('bad', failure.message)),
    el('p', '', 'This browser has forgotten the login token, but the cluster did not confirm the end of the login. ' +
      'A copy of the token may work until it expires or your password is changed.'),
    button('Sign in again', reload, 'primary')));
}
