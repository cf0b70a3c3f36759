// The heading of a tab that shows a directory: a link to each directory above it.
import {shown} from './bytes.js';
import {el} from './dom.js';
import {link} from './route.js';

/** @type {(tab: string, title: string, prefix: import('./bytes.js').Bytes) => HTMLElement[]} */
export function crumbs(tab, title, prefix) {
  const ends = [...prefix.matchAll(/[^/]*\/|[^/]+$/g)].map(part => (part.index ?? 0) + part[0].length);
  return [el('a', {href: link(tab)}, title), ...ends.map((end, i) => el('a',
    {class: 'mono', href: link(tab, {prefix: prefix.slice(0, end)})}, shown(prefix.slice(ends[i - 1], end))))];
}
