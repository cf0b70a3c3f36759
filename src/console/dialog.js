// Dialogues that lead to a write, and the line that says that it is done.
import {NO_RESPONSE, asFailure} from './api.js';
import {shown} from './bytes.js';
import {button, byId, el, fill, notice} from './dom.js';
import {refresh} from './live.js';
import {number} from './words.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {object} Action
 * @property {string} label
 * @property {'primary' | 'danger'} kind
 * @property {() => Promise<unknown>} run
 * @property {() => boolean} [isWrite] Whether `run` would now send a write; by default it does.
 * @property {string} [ifUnknown] The advice after a write whose outcome is unknown.
 * @property {() => boolean} [mayLeave] Is called for Cancel and Escape. False keeps the dialogue open.
 * @property {() => boolean} [isUnsaved] Whether closing the page would lose something.
 */

/**
 * @typedef {object} Dialog
 * @property {HTMLDialogElement} element
 * @property {HTMLElement} body
 * @property {(content: Child) => void} tell Puts a message at the top, or takes it away. It gets
 *   the focus, so that a second press of Enter does not confirm what has only just appeared.
 * @property {HTMLButtonElement} submit
 * @property {HTMLButtonElement} cancel
 * @property {(work: () => Promise<unknown>) => Promise<void>} attempt Shows a failure as the message.
 * @property {(text: string) => void} finish Closes it after a write.
 */

const TOAST_MS = 5000;
const UNAVAILABLE = 503, OUTCOME_UNKNOWN = [NO_RESPONSE, 502, UNAVAILABLE, 504];
const RETRY_IS_SAFE = 'It is safe to retry: the change will not be applied twice.';

let toastTimer = 0;

/** @param {string} text */
export function toast(text) {
  fill(byId('toast'), el('div', '', text));
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => fill(byId('toast')), TOAST_MS);
}

/** @param {import('./api.js').Failure} failure */
export function isOutcomeUnknown({status, fields}) {
  // raftd's own 503 promises that a write was not applied, except for a timeout in etcd's API.
  if (status === UNAVAILABLE && fields.error) return fields.error.includes('timed out');
  return OUTCOME_UNKNOWN.includes(status);
}

/** @type {(failure: import('./api.js').Failure, action: Action) => string | false} */
function adviceAfterWrite(failure, action) {
  if (isOutcomeUnknown(failure)) return ` The outcome is unknown. ${action.ifUnknown ?? RETRY_IS_SAFE}`;
  return failure.status === UNAVAILABLE && ' It is safe to retry.';
}

/**
 * A write that has been sent cannot be recalled. So the dialogue stays, and takes no input, until
 * the write has an outcome.
 * @type {(title: string, action: Action) => Dialog}
 */
export function openDialog(title, action) {
  const body = el('div', 'body'), message = el('div', {role: 'alert', tabindex: -1});
  const submit = el('button', action.kind, action.label), cancel = button('Cancel', leave);
  const progress = el('span', {role: 'status', class: 'soft'});
  const form = el('form', {}, el('h2', {id: 'dialog-title'}, title), message, body,
    el('footer', '', progress, cancel, submit));
  /** @type {HTMLDialogElement} */
  const element = el('dialog', {'aria-labelledby': 'dialog-title', oncancel: leave, onclose}, form);
  const open = new AbortController(), {signal} = open;
  let isWriting = false;

  function onclose() {
    open.abort();
    element.remove();
  }

  /** @param {Event} event */
  function leave(event) {
    event.preventDefault();
    if (!isWriting && (action.mayLeave?.() ?? true)) element.close();
  }

  /** @param {boolean} is */
  function setWriting(is) {
    isWriting = is;
    body.inert = is;
    cancel.disabled = is;
    fill(progress, is && 'Sent. It can no longer be cancelled.');
  }

  /** @param {Child} content */
  function tell(content) {
    fill(message, content);
    if (content) message.focus();
  }

  /** @type {(work: () => Promise<unknown>, isWrite?: boolean) => Promise<void>} */
  async function attempt(work, isWrite = false) {
    if (form.hasAttribute('aria-busy')) return;
    form.setAttribute('aria-busy', 'true');
    setWriting(isWrite);
    try {
      await work();
    } catch (error) {
      const failure = asFailure(error);
      tell(notice('bad', failure.message, isWrite && adviceAfterWrite(failure, action)));
    } finally {
      setWriting(false);
      form.removeAttribute('aria-busy');
    }
  }

  /** @param {string} text */
  function finish(text) {
    element.close();
    toast(text);
    refresh();
  }

  // The second click of a double click must not confirm what the first click has brought up.
  submit.onclick = event => event.detail <= 1;
  form.onsubmit = event => {
    event.preventDefault();
    if (!submit.disabled) attempt(action.run, action.isWrite?.() ?? true);
  };
  // Browsers do not let a page prevent the cancel event of a second Escape.
  addEventListener('keydown', event => {
    if (event.key === 'Escape' && !event.isComposing && element.isConnected) leave(event);
  }, {signal});
  addEventListener('beforeunload', event => action.isUnsaved?.() && event.preventDefault(), {signal});
  document.body.append(element);
  element.showModal();
  return {element, body, submit, cancel, tell, attempt, finish};
}

/**
 * Takes the dialogues out of the page while nobody is signed in, except those with the class `stays`.
 * @returns {(isSameUser: boolean) => void} Gives them back, with their drafts, only to the same user.
 */
export function suspendDialogs() {
  const dialogs = [...document.querySelectorAll('dialog')].filter(dialog => !dialog.classList.contains('stays'));
  for (const dialog of dialogs) dialog.remove();
  return isSameUser => {
    for (const dialog of dialogs.filter(each => each.open)) {
      if (!isSameUser) {
        dialog.close();
        continue;
      }
      dialog.removeAttribute('open');
      document.body.appendChild(dialog).showModal();
    }
  };
}

/** @type {(keys: import('./bytes.js').Bytes[], total: number) => HTMLElement} Some keys of so many. */
export const keyList = (keys, total) => el('ul', {class: 'key-list mono', tabindex: 0},
  ...[...keys].sort().map(key => el('li', '', shown(key))),
  total > keys.length && el('li', 'soft', `and ${number(total - keys.length)} more`));
