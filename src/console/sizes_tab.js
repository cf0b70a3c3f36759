// The tab Sizes: the directories below a prefix as bars, from /sizes. A request reads every key of
// the prefix, so it is repeated only on demand.
import {askJson, asFailure} from './api.js';
import {decode, folderOf, shown} from './bytes.js';
import {crumbs} from './crumbs.js';
import {el, emptyState, fill, notice} from './dom.js';
import {readUrl} from './members.js';
import {link} from './route.js';
import {isSensitive} from './secrets.js';
import {table} from './table.js';
import {count, number, size} from './words.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./dom.js').Child} Child
 * @typedef {{keys: number, bytes: number}} Total
 * @typedef {Total & {largest_key?: string, largest_bytes?: number}} Direct
 * @typedef {{prefix: string, max_bytes: number, bytes?: number}} Quota
 * @typedef {Total & {partial: boolean, direct: Direct, directories: (Total & {prefix: string})[],
 *   omitted: number, quotas?: Quota[]}} Sizes
 * @typedef {Total & {label: Child[]}} Row
 */

/** @type {(prefix: Bytes, name: Bytes) => string} */
const nameWithin = (prefix, name) => shown(name.slice(folderOf(prefix).length) || name);

/** @type {(prefix: Bytes, direct: Direct) => Child[]} */
function directLabel(prefix, {largest_key: encoded = '', largest_bytes: bytes = 0}) {
  const key = decode(encoded);
  return [el('span', 'soft', 'Keys in no subdirectory. The largest is '),
    el('a', {class: 'mono', href: link('keys', {key})}, nameWithin(prefix, key)),
    !isSensitive(key) && el('span', 'soft', `, ${size(bytes)}`)];
}

/** @type {(prefix: Bytes, sizes: Sizes) => Row[]} Largest first. */
function rowsOf(prefix, {directories, direct}) {
  /** @type {Row[]} */
  const rows = directories.map(directory => {
    const name = decode(directory.prefix);
    const anchor = el('a', {class: 'mono', href: link('sizes', {prefix: name})}, nameWithin(prefix, name));
    return {...directory, label: [anchor]};
  });
  if (direct.keys > 0) rows.push({...direct, label: directLabel(prefix, direct)});
  return rows.sort((a, b) => b.bytes - a.bytes);
}

/** @type {(rows: Row[], whole: Total) => HTMLElement} */
const barTable = (rows, whole) => table([
  ['Directory', row => el('div', 'gauge', el('div', '', ...row.label),
    el('progress', {value: (row.bytes / whole.bytes).toFixed(3), 'aria-label': 'Share of the total size'}))],
  ['Size', row => size(row.bytes), 'number'],
  ['Share', row => `${(100 * row.bytes / whole.bytes).toFixed(1)}%`, 'number'],
  ['Keys', row => number(row.keys), 'number'],
], rows);

/** @type {(quotas: Quota[]) => HTMLElement} A shorter prefix than the measured one has no size. */
const quotaTable = quotas => table([
  ['Prefix with a quota', ({prefix}) =>
    el('a', {class: 'mono', href: link('sizes', {prefix: decode(prefix)})}, shown(decode(prefix)))],
  ['Size', ({bytes}) => bytes === undefined ? '' : size(bytes), 'number'],
  ['Used', ({bytes, max_bytes: max}) => bytes === undefined ? '' : `${(100 * bytes / max).toFixed(1)}%`, 'number'],
  ['Quota', quota => size(quota.max_bytes), 'number'],
], quotas);

/** @type {(prefix: Bytes, sizes: Sizes) => Child[]} */
function report(prefix, sizes) {
  const quotas = sizes.quotas !== undefined && el('div', {id: 'quotas'}, quotaTable(sizes.quotas));
  if (sizes.keys === 0) return [emptyState(prefix ? 'No keys in this directory' : 'No keys yet'), quotas];
  return [
    el('h2', '', `${size(sizes.bytes)} in ${count(sizes.keys, 'key')}`),
    el('p', 'soft', 'Sizes count keys and current values, without the history or the store’s overhead.'),
    sizes.partial && notice('plain', 'Only the keys that you may read are counted.'),
    barTable(rowsOf(prefix, sizes), sizes),
    sizes.omitted > 0 &&
      el('p', 'soft', `Not shown: ${count(sizes.omitted, 'smaller directory', 'smaller directories')}.`),
    quotas,
  ];
}

/** @type {import('./route.js').Tab} */
export function sizesTab(root) {
  const path = el('h1', 'crumbs'), body = el('section', {id: 'sizes', class: 'card', 'aria-label': 'Sizes'});
  const browse = el('a', 'button', 'Show keys'), refresh = el('button', {type: 'button'}, 'Refresh');
  root.append(el('div', 'row heading', path, el('span', 'spacer'), browse, refresh), body);

  /** @type {(prefix: Bytes, signal: AbortSignal) => Promise<void>} */
  async function load(prefix, signal) {
    refresh.disabled = true;
    fill(body, el('p', 'soft', 'Measuring…'));
    const parts = await askJson(readUrl('sizes', {prefix}), {signal})
      .then(sizes => report(prefix, sizes), error => [notice('bad', asFailure(error).message)]);
    if (signal.aborted) return;
    refresh.disabled = false;
    fill(body, ...parts);
  }

  return ({prefix = ''}, signal) => {
    fill(path, ...crumbs('sizes', 'Sizes', prefix));
    browse.href = link('keys', {prefix});
    refresh.onclick = () => load(prefix, signal);
    return load(prefix, signal);
  };
}
