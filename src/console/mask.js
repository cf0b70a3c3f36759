// Keeps secret values (secrets.js) out of the document until the user asks for them. This protects a
// shared screen. It is not access control: the browser has received the values.
import {el, fill} from './dom.js';

/** @typedef {import('./bytes.js').Bytes} Bytes */

/** The placeholder is the same for values of every length. */
export const dots = () => el('span', {class: 'dots', role: 'img', 'aria-label': 'Masked value'}, '••••••••');

/** @type {(isMasked: boolean, onclick: (event: Event) => unknown) => HTMLElement} */
export const maskButton = (isMasked, onclick) =>
  el('button', {type: 'button', class: 'quiet mask-button', onclick}, isMasked ? 'Show' : 'Hide');

/**
 * A button that adds the key to `revealed` or removes it, and then fills its own parent with `parts`.
 * @type {(key: Bytes, revealed: Set<Bytes>, parts: () => import('./dom.js').Child[]) => HTMLElement}
 */
export const revealButton = (key, revealed, parts) => maskButton(!revealed.has(key), event => {
  // `fill` may have moved this handler to an older button.
  const parent = /** @type {Element} */ (event.currentTarget).parentElement;
  if (!revealed.delete(key)) revealed.add(key);
  if (parent) fill(parent, ...parts());
});

/**
 * Returns a placeholder, with a button that reveals `view()`.
 * @type {(key: Bytes, view: () => HTMLElement) => HTMLElement}
 */
export function masked(key, view) {
  /** @type {Set<Bytes>} */
  const revealed = new Set();
  /** @returns {HTMLElement[]} */
  const parts = () => [revealed.has(key) ? view() : dots(), revealButton(key, revealed, parts)];
  return el('div', 'maskable', ...parts());
}
