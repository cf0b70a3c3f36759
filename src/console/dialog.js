// Dialogues that lead to a write, and the line that says that it is done.
import {NO_RESPONSE, asFailure} from './api.js';
import {shown} from './bytes.js';
import {button, byId, el, fill, notice} from './dom.js';
import {refresh} from './live.js';
import {number} from './words.js';

/**
 * @typedef {import('./dom.js').Child} Child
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
const OUTCOME_UNKNOWN = [NO_RESPONSE, 502, 503, 504];

let toastTimer = 0;

/** @param {string} text */
export function toast(text) {
  fill(byId('toast'), el('div', '', text));
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => fill(byId('toast')), TOAST_MS);
}

/** @param {import('./api.js').Failure} failure */
function explain(failure) {
  if (!OUTCOME_UNKNOWN.includes(failure.status)) return notice('bad', failure.message);
  const isFromRaftd = Boolean(failure.fields.error); // a proxy can fail after it has passed a write on
  return notice('bad', failure.message, !isFromRaftd && ' The outcome is unknown.',
    ' It is safe to retry: the change will not be applied twice.');
}

/**
 * @param {string} title
 * @param {{label: string, kind: 'primary' | 'danger', run: () => Promise<unknown>}} action
 * @returns {Dialog}
 */
export function openDialog(title, action) {
  const body = el('div', 'body'), message = el('div', {role: 'alert', tabindex: -1});
  const submit = el('button', action.kind, action.label), cancel = button('Cancel', () => element.close());
  const form = el('form', {}, el('h2', {id: 'dialog-title'}, title), message, body, el('footer', '', cancel, submit));
  /** @type {HTMLDialogElement} */
  const element = el('dialog', {'aria-labelledby': 'dialog-title', onclose: () => element.remove()}, form);

  /** @param {Child} content */
  function tell(content) {
    fill(message, content);
    if (content) message.focus();
  }

  /** @param {() => Promise<unknown>} work */
  async function attempt(work) {
    if (form.hasAttribute('aria-busy')) return;
    form.setAttribute('aria-busy', 'true');
    try {
      await work();
    } catch (error) {
      tell(explain(asFailure(error)));
    } finally {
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
    if (!submit.disabled) attempt(action.run);
  };
  document.body.append(element);
  element.showModal();
  return {element, body, submit, cancel, tell, attempt, finish};
}

/** @type {(keys: import('./bytes.js').Bytes[], total: number) => HTMLElement} Some keys of so many. */
export const keyList = (keys, total) => el('ul', {class: 'key-list mono', tabindex: 0},
  ...[...keys].sort().map(key => el('li', '', shown(key))),
  total > keys.length && el('li', 'soft', `and ${number(total - keys.length)} more`));
