// The address of a view, such as #/keys?prefix=app/&key=app/colour. It has all that a bookmark
// needs, and as a fragment it never reaches a server or its log.
import {decode, encode} from './bytes.js';

/**
 * @typedef {Record<string, import('./bytes.js').Bytes | undefined>} Parameters
 * @typedef {Record<string, import('./bytes.js').Bytes | import('./bytes.js').Bytes[] | undefined>} Query For a
 *   member, which may take a parameter several times.
 * @typedef {(parameters: Parameters, signal: AbortSignal) => unknown} View Shows an address of a
 *   tab, and keeps it up to date until the signal.
 * @typedef {(root: HTMLElement) => View} Tab Makes the elements that all its addresses share.
 */

/** @type {(parameters: Query) => string} Those that are empty are left out. */
export function query(parameters) {
  const pairs = Object.entries(parameters).flatMap(([name, values]) =>
    [values].flat().flatMap(value => value ? [`${name}=${encode(value)}`] : []));
  return pairs.length > 0 ? '?' + pairs.join('&') : '';
}

/** @type {(tab: string, parameters?: Parameters) => string} */
export const link = (tab, parameters = {}) => `#/${tab}${query(parameters)}`;

/** @type {(tab: string, parameters?: Parameters) => void} */
export function go(tab, parameters) {
  location.hash = link(tab, parameters);
}

/** @returns {{tab: string, parameters: Parameters}} */
export function currentRoute() {
  const [, tab = '', rest = ''] = /^#\/?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  const pairs = [...rest.matchAll(/([^&=]+)=([^&]*)/g)].map(([, name, value]) => [name, decode(value)]);
  return {tab, parameters: Object.fromEntries(pairs)};
}
