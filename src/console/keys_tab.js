// The tab Keys: one page of a folder or of a search, and the chosen key.
import {ask, parse} from './api.js';
import {decode, folderOf, shown, toText, typed} from './bytes.js';
import {crumbs} from './crumbs.js';
import {confirmFolderDeletion} from './deletion.js';
import {badge, button, el, emptyState, fill, icon, notice} from './dom.js';
import {editKey} from './editor.js';
import {keyPanel} from './key_panel.js';
import {keepFresh} from './live.js';
import {dots, revealButton} from './mask.js';
import {readUrl} from './members.js';
import {link} from './route.js';
import {needsMask} from './secrets.js';
import {mayRead, mayWrite, readableWithin, user} from './session.js';
import {count, duration, size} from './words.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {{prefix: Bytes, search?: Bytes, after?: Bytes, key?: Bytes}} Place
 * @typedef {{key: string, etag: number, size?: number, preview?: string, ttl?: number, lease_ttl?: number}} Item
 * @typedef {{items: (Item | {folder: string})[], next?: string}} Page
 */

const PAGE_ITEMS = 100, PREVIEW_BYTES = 80;
const TYPING_PAUSE_MS = 300;

/** @type {Map<string, string>} A listing only goes forwards, so this has the page before each. */
const pagesBefore = new Map();

/** @param {Place} place */
const actions = ({prefix}) => [
  mayRead(prefix) && el('a', {class: 'button', href: link('history', {prefix})}, 'History'),
  prefix.endsWith('/') && mayWrite(prefix) &&
    button('Delete directory', () => confirmFolderDeletion(prefix), 'risky'),
  mayWrite(prefix) && button('New key', () => editKey({key: prefix, value: '', etag: 0}), 'primary'),
];

/** @type {(place: Place, name: Bytes) => string} Without the folder that is open. */
const nameWithin = (place, name) => shown(name.slice(folderOf(place.prefix).length) || name);

/** @type {(place: Place, folder: Bytes) => HTMLElement} */
const folderRow = (place, folder) => el('li', '', el('a', {href: link('keys', {prefix: folder})},
  icon('folder'), el('span', 'name', nameWithin(place, folder))));

/** @param {Item} item */
function previewOf(item) {
  const bytes = decode(item.preview ?? ''), isCut = bytes.length < (item.size ?? 0);
  const text = toText(isCut ? bytes.replace(/[\xc0-\xff][\x80-\xbf]{0,3}$/, '') : bytes);
  return text === null ? el('i', '', 'binary') : text;
}

/** @param {Item} item A preview may end within the password of a URL, before the at sign. */
function showsSecret(item) {
  const bytes = decode(item.preview ?? ''), isCut = bytes.length < (item.size ?? 0);
  return needsMask(decode(item.key), isCut ? `${bytes}@` : bytes);
}

/** @type {(place: Place, item: Item, revealed: Set<Bytes>) => import('./dom.js').Child[]} */
function keyRowParts(place, item, revealed) {
  const key = decode(item.key), ttl = item.ttl ?? item.lease_ttl;
  const hasSecret = showsSecret(item), isMasked = hasSecret && !revealed.has(key);
  return [
    el('a', {href: link('keys', {...place, key}), 'aria-current': key === place.key && 'true'},
      icon('key'), el('span', 'name', nameWithin(place, key)),
      el('span', 'preview', isMasked ? dots() : previewOf(item)),
      ttl !== undefined && badge('plain', `${item.ttl ? 'ttl' : 'lease'} ${duration(1000 * ttl)}`),
      !hasSecret && el('span', 'size', item.size !== undefined && size(item.size))),
    hasSecret && revealButton(key, revealed, () => keyRowParts(place, item, revealed)),
  ];
}

/**
 * A member searches only after the prefix, but a user may type a name with its directories.
 * @type {(place: Place) => import('./route.js').Query}
 */
function searchQuery({prefix, search}) {
  if (!search) return {prefix, folders: '1'};
  const ends = prefix.split('/').map((_, i, parts) => parts.slice(i).join('/'));
  const repeated = ends.find(end => end.includes('/') && search.toLowerCase().startsWith(end.toLowerCase()));
  return repeated ? {prefix: prefix + search.slice(repeated.length)} : {prefix, contains: search};
}

/** @param {Place} place */
function nothingFound({prefix, search, after}) {
  if (after) return emptyState('No more keys');
  if (search)
    return emptyState('No matches', `No name${prefix && ` in ${shown(prefix)}`} contains “${shown(search)}”.`);
  return emptyState(prefix ? 'No keys in this directory' : 'No keys yet', 'New keys appear here automatically.');
}

/** @type {(place: Place, page: Page) => import('./dom.js').Child[]} */
function pager({prefix, search, after}, page) {
  const here = link('keys', {prefix, search, after});
  const next = page.next && link('keys', {prefix, search, after: decode(page.next)});
  const folders = page.items.filter(item => 'folder' in item).length, keys = page.items.length - folders;
  const amounts = [folders > 0 && count(folders, 'directory', 'directories'), keys > 0 && count(keys, 'key')]
    .filter(Boolean).join(', ');
  /** @type {(label: string, href?: string) => HTMLElement} */
  const step = (label, href) => el('a', {class: 'button', href, 'aria-disabled': !href && 'true'}, label);
  if (next) pagesBefore.set(next, here);
  if (!after && !next) return [amounts && el('span', 'soft', amounts)];
  return [el('span', 'soft', amounts && `${amounts} on this page`), el('span', 'spacer'),
    step('First', after ? link('keys', {prefix, search}) : undefined), step('Previous', pagesBefore.get(here)),
    step('Next', next)];
}

/** @param {KeyboardEvent} event */
function moveInList(event) {
  const row = /** @type {HTMLElement} */ (event.target).closest('li');
  const neighbour = {ArrowDown: row?.nextElementSibling, ArrowUp: row?.previousElementSibling}[event.key];
  if (!neighbour) return;
  event.preventDefault();
  neighbour.querySelector('a')?.focus();
}

/** @type {(parameters: import('./route.js').Parameters) => Place} One watch must cover list and key. */
function placeOf({prefix, search, after, key}) {
  if (key && (prefix === undefined && !search || !key.startsWith(prefix ?? ''))) {
    const folder = folderOf(key);
    return {prefix: mayRead(folder) ? folder : user.read.find(own => key.startsWith(own)) ?? folder, after, key};
  }
  return {prefix: prefix ?? '', search, after, key};
}

/** @type {import('./route.js').Tab} */
export function keysTab(root) {
  const path = el('h1', 'crumbs'), tools = el('div', 'row'), problem = el('div', {role: 'alert'});
  const field = el('input', {id: 'search', type: 'search', autocapitalize: 'off', spellcheck: 'false'});
  const form = el('form', {class: 'row search', role: 'search'}, field);
  const rows = el('div', {id: 'list', onkeydown: moveInList}), footer = el('div', {id: 'pager', class: 'row'});
  const panel = el('section', {id: 'panel', class: 'card', 'aria-label': 'Selected key'});
  const columns = el('div', 'keys', el('section', {class: 'card', 'aria-label': 'Keys'}, form, rows, footer), panel);
  /** @type {Place} */
  let open = {prefix: ''};
  let listed = ''; // the address of the list that is shown
  let searchedFor = ''; // an address that comes from the field, whose user may have typed on since
  let typingTimer = 0;
  root.append(el('div', 'row heading', path, el('span', 'spacer'), tools), problem, columns);

  /** @type {(place: Place, signal: AbortSignal) => () => Promise<number>} As keyPanel. */
  function listLoader(place, signal) {
    /** @type {Set<Bytes>} */
    const revealed = new Set();
    let shownUpTo = Infinity;
    return async () => {
      const response = await ask(readUrl('db/', {...searchQuery(place), after: place.after,
        limit: String(PAGE_ITEMS), preview: String(PREVIEW_BYTES)}), {signal});
      /** @type {Page} */
      const page = parse(response.text);
      const folders = page.items.flatMap(item => 'folder' in item ? folderRow(place, decode(item.folder)) : []);
      const keys = page.items.flatMap(item =>
        'key' in item ? el('li', item.etag > shownUpTo ? 'fresh' : '', ...keyRowParts(place, item, revealed)) : []);
      drawList([...folders, ...keys], nothingFound(place));
      fill(footer, ...pager(place, page));
      shownUpTo = response.index;
      return response.index;
    };
  }

  /** @type {(items: HTMLElement[], otherwise: HTMLElement) => void} */
  function drawList(items, otherwise) {
    const hadFocus = rows.contains(document.activeElement), isOther = rows.hasAttribute('aria-busy');
    fill(rows, items.length > 0 ? el('ul', '', ...items) : otherwise);
    rows.removeAttribute('aria-busy');
    if (isOther) rows.scrollTop = 0;
    if (isOther && hadFocus) rows.querySelector('a')?.focus();
  }

  /** @param {Place} place */
  function drawFrame(place) {
    const {prefix, search, after} = place, label = prefix ? `Search in ${shown(prefix)}` : 'Search all keys';
    const address = link('keys', {prefix, search, after});
    fill(path, ...crumbs('keys', 'Keys', prefix));
    fill(tools, ...actions(place));
    fill(problem);
    columns.classList.toggle('with-key', Boolean(place.key));
    if (address === listed) return;
    listed = address;
    rows.setAttribute('aria-busy', 'true');
    Object.assign(field, {placeholder: label, ariaLabel: label});
    form.hidden = !mayRead(prefix);
    if (address !== searchedFor) {
      clearTimeout(typingTimer);
      field.value = shown(search ?? '');
    }
    searchedFor = '';
  }

  // A search replaces the one before it in the browser's history.
  function searchNow() {
    clearTimeout(typingTimer);
    searchedFor = link('keys', {prefix: open.prefix, search: typed(field.value)});
    if (open.search) location.replace(searchedFor);
    else location.assign(searchedFor);
  }

  // A member goes on with a search whose client has left, so the next one waits for its response.
  function searchSoon() {
    clearTimeout(typingTimer);
    typingTimer = setTimeout(() => {
      if (!root.contains(field)) return;
      if (rows.hasAttribute('aria-busy')) searchSoon();
      else searchNow();
    }, TYPING_PAUSE_MS);
  }

  field.oninput = searchSoon;
  form.onsubmit = event => {
    event.preventDefault();
    searchNow();
  };

  return (parameters, signal) => {
    const place = placeOf(parameters), {prefix, key} = place;
    open = place;
    drawFrame(place);
    if (!mayRead(prefix)) {
      columns.classList.remove('with-key');
      drawList(readableWithin(prefix).map(own => folderRow(place, own)),
        emptyState('Permission denied', `${user.name} may not read these keys.`));
      fill(footer, el('span', 'soft', `Only the keys that ${user.name} may read are shown.`));
      return;
    }
    const loaders = [listLoader(place, signal), ...key ? [keyPanel(panel, key, listed, signal)] : []];
    keepFresh(prefix, signal, async () => Math.min(...await Promise.all(loaders.map(load => load()))),
      failure => fill(problem, failure && notice('bad', failure.message)));
  };
}
