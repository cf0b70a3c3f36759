// The tab History: the revisions that have changed a key or prefixes, each with its differences.
import {ask, asFailure, parseLines} from './api.js';
import {decode, shown, valueOf} from './bytes.js';
import {toast} from './dialog.js';
import {diffView} from './diff.js';
import {badge, button, el, emptyState, fill, notice} from './dom.js';
import {editKey} from './editor.js';
import {KINDS, addressOf, commonPrefix, isFiltered, queryOf, searchForm, searchOf} from './history_search.js';
import {keyInPath, ttlChange} from './key_facts.js';
import {keepFresh, onRefresh} from './live.js';
import {isReached, members, readUrl} from './members.js';
import {link} from './route.js';
import {mayRead, mayWrite, readableWithin, user} from './session.js';
import {rollBack, undoRevision, undoUser} from './undo.js';
import {count, moment, number} from './words.js';
import {readPair} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./history_search.js').Search} Search
 * @typedef {{lines: any[], next?: string, index: number}} Page
 * @typedef {{revision: number, time: string, user?: string, client?: string, key: string,
 *   created: number, changed: number, deleted: number, expired: number}} Summary
 * @typedef {{value?: string, value_base64?: string, ttl?: number}} Valued
 * @typedef {Valued & {key: string, deleted?: boolean, previous?: Valued, previous_compacted?: boolean,
 *   leased?: boolean, previous_leased?: boolean}} Change
 */

const PAGE_REVISIONS = 50, PAGE_CHANGES = 10, OPEN_AT_FIRST = 3;
const SEARCH_REQUESTS = 8; // for one page; a member ends each after a part of the history

/** @type {(search: Search, parameters: import('./route.js').Parameters, signal: AbortSignal) => Promise<Page>} */
async function readHistory({key, prefixes, filter}, parameters, signal) {
  const path = 'history/' + keyInPath(key ?? '');
  const response = await ask(readUrl(path, {prefix: prefixes, ...queryOf(filter), ...parameters}), {signal});
  const lines = parseLines(response.text);
  return {lines: lines.filter(line => !line.next), next: lines.find(line => line.next)?.next, index: response.index};
}

/** @type {(search: Search, before: string | undefined, signal: AbortSignal) => Promise<Page>} */
async function readSummaries(search, before, signal) {
  const page = await readHistory(search, {summary: '1', limit: String(PAGE_REVISIONS), before}, signal);
  for (let asked = 1; page.next && page.lines.length < PAGE_REVISIONS && asked < SEARCH_REQUESTS; asked++) {
    const limit = String(PAGE_REVISIONS - page.lines.length);
    const older = await readHistory(search, {summary: '1', limit, before: page.next}, signal);
    page.lines.push(...older.lines);
    page.next = older.next;
  }
  return page;
}

/** @type {(key: Bytes, old: Valued) => Promise<void>} A key that is gone gets its old TTL, too. */
const restore = (key, old) => readPair(key).then(
  present => editKey(present, valueOf(old), present.etag === 0 ? old.ttl : undefined),
  error => toast(asFailure(error).message));

/** @type {(change: Change) => import('./dom.js').Child[]} */
function expiryNotes({deleted, ttl, previous, leased, previous_leased: wasLeased}) {
  const notes = [!deleted && ttlChange(previous?.ttl, ttl), leased && !wasLeased && 'The key got a lease.',
    wasLeased && !leased && 'The key had a lease, which restoring its value does not bring back.'];
  return notes.map(note => note && el('p', '', note));
}

/** @param {Change} change */
function changeView(change) {
  const key = decode(change.key), {previous} = change;
  const before = previous ? valueOf(previous) : null, after = change.deleted ? null : valueOf(change);
  return el('div', 'change',
    el('div', 'row', el('a', {class: 'mono', href: link('keys', {key})}, shown(key)), el('span', 'spacer'),
      previous && mayWrite(key) && button('Restore old value…', () => restore(key, previous), 'quiet')),
    change.previous_compacted && el('p', 'soft', `The key was ${change.deleted ? 'deleted' : 'changed'}. ` +
      'etcd had compacted its old value, so an undo skips it.'),
    (before !== null || after !== null) && diffView(key, before, after), ...expiryNotes(change));
}

/**
 * @param {HTMLElement} into
 * @param {Search} search
 * @param {number} revision
 * @param {AbortSignal} signal
 * @param {string} [before] The page of that revision.
 */
async function appendChanges(into, search, revision, signal, before) {
  const last = el('div', '', el('p', 'soft', 'Loading…'));
  /** @type {(label: string, from?: string) => HTMLElement} */
  const more = (label, from) => button(label, () => {
    last.remove();
    appendChanges(into, search, revision, signal, from);
  });
  into.append(last);
  try {
    const {lines, next} = await readHistory(search,
      {revision: String(revision), previous: '1', limit: String(PAGE_CHANGES), before}, signal);
    last.before(...lines.map(changeView));
    fill(last, next && more('More keys', next));
  } catch (error) {
    fill(last, notice('bad', asFailure(error).message), more('Try again', before));
  }
}

/** @param {Summary} summary */
function headOf(summary) {
  const total = KINDS.reduce((sum, [field]) => sum + summary[field], 0), date = new Date(summary.time);
  return el('summary', '',
    el('span', 'kinds', ...KINDS.map(([field, tone]) =>
      summary[field] > 0 && badge(tone, total > 1 ? `${number(summary[field])} ${field}` : field))),
    el('span', 'what', el('span', 'mono', shown(decode(summary.key))),
      total > 1 && el('span', 'soft', ` and ${count(total - 1, 'other')}`)),
    el('span', 'who', summary.user && el('bdi', '', summary.user), el('span', 'soft', summary.client)),
    el('time', {datetime: summary.time, title: summary.time}, moment(date)),
    el('span', 'soft revision', `rev ${summary.revision}`));
}

/** @type {(search: Search, revision: number) => import('./dom.js').Child} */
function rollBackButton({key, prefixes, filter: {user: author}}, revision) {
  if (key || !(prefixes.length > 0 ? prefixes : ['']).every(mayWrite)) return null;
  if (!author) return button('Roll back to here…', () => rollBack(prefixes, revision));
  return button("Undo user's changes from here…", () => undoUser(prefixes, author, revision));
}

/** @type {(search: Search, summary: Summary, signal: AbortSignal) => HTMLDetailsElement} */
function revisionView(search, summary, signal) {
  const {revision} = summary, changes = el('div');
  const view = el('details', {'data-revision': revision}, headOf(summary), el('div', 'inside', changes, el('div', 'row',
    mayWrite(decode(summary.key)) && button('Undo…', () => undoRevision(revision)),
    rollBackButton(search, revision))));
  view.addEventListener('toggle', () => appendChanges(changes, search, revision, signal), {once: true});
  return view;
}

/** @param {HTMLElement} list */
const newestIn = list => Number(list.querySelector('details')?.dataset.revision ?? 0);

/**
 * Adds and removes revisions, and leaves the others as they are. One that is open stays even if
 * newer ones have pushed it off the page, since its user may be reading it.
 * @type {(list: HTMLElement, search: Search, summaries: Summary[], signal: AbortSignal) => void}
 */
function mergeRevisions(list, search, summaries, signal) {
  const views = [...list.querySelectorAll('details')], newest = newestIn(list);
  const fresh = summaries.filter(s => s.revision > newest).map(s => revisionView(search, s, signal));
  for (const view of views)
    if (!view.open && !summaries.some(s => s.revision === Number(view.dataset.revision))) view.remove();
  list.prepend(...fresh);
  if (views.length === 0) for (const view of fresh.slice(0, OPEN_AT_FIRST)) view.open = true;
}

/** @param {Search} search */
function floorNote(search) {
  const time = members().find(isReached)?.status.history?.floor_time;
  if (time) return `The retained history starts at ${moment(new Date(time))}.`;
  return isFiltered(search) ? 'No earlier changes match the search.' : 'There are no earlier changes.';
}

/** @param {Bytes} prefix */
const forbidden = prefix => emptyState(`${user.name} may not read all of these keys`,
  ...readableWithin(prefix).flatMap((own, i) => [i === 0 ? 'See the history of ' : ', ',
    el('a', {class: 'mono', href: link('history', {prefix: own})}, shown(own))]));

/** @type {(search: Search, before: string | undefined, page: Page) => HTMLElement} */
function pager(search, before, {lines, next}) {
  if (lines.length === 0 && !before && !next) return emptyState('No changes', floorNote(search));
  const note = next ? lines.length < PAGE_REVISIONS && 'Older changes have not been searched yet.' : floorNote(search);
  return el('div', 'row', el('span', 'soft', note), el('span', 'spacer'),
    before && el('a', {class: 'button', href: link('history', addressOf(search))}, 'Newest'),
    next && el('a', {class: 'button', href: link('history', {...addressOf(search), before: next})}, 'Older'));
}

/**
 * The rows, which follow the cluster unless they are paused or under the pointer. The line above
 * them keeps its height, so that it moves none either.
 * @type {(search: Search, before: string | undefined, signal: AbortSignal) => HTMLElement[]}
 */
function stream(search, before, signal) {
  const problem = el('div', {role: 'alert'}), list = el('div', {id: 'revisions'});
  const footer = el('div', {id: 'pager'}, el('p', 'soft', 'Loading…'));
  const state = el('span', {id: 'stream-state', class: 'soft'});
  /** @type {Page | null} */
  let page = null;
  /** @type {import('./api.js').Failure | null} */
  let failure = null;
  let isPaused = false, isPointedAt = false;
  let isAwaited = true; // the first page, or the one with this user's own write
  let hasWritten = false; // since the last load began

  function describe() {
    const waiting = page?.lines.filter(summary => summary.revision > newestIn(list)).length ?? 0;
    const news = `${count(waiting, 'newer revision')}${waiting === PAGE_REVISIONS ? ' or more' : ''}`;
    if (failure) return 'Not up to date';
    if (isPaused) return waiting > 0 ? `Paused: ${news}` : 'Paused';
    return waiting > 0 ? `Paused while hovering: ${news}` : 'Live';
  }

  function draw() {
    const mayMove = !isPointedAt || isAwaited;
    if (mayMove) fill(problem, failure && notice('bad', failure.message));
    if (mayMove && !isPaused && page) {
      mergeRevisions(list, search, page.lines, signal);
      fill(footer, pager(search, before, page));
    }
    if (failure && !page) fill(footer);
    fill(pause, isPaused ? 'Resume' : 'Pause');
    fill(state, describe());
  }

  const pause = button('Pause', () => {
    isPaused = !isPaused;
    draw();
  });
  /** @param {PointerEvent} event */
  function onPointer(event) {
    isPointedAt = event.type === 'pointerenter';
    if (!isPointedAt) draw();
  }

  onRefresh(() => hasWritten = true, signal);
  async function load() {
    const followsWrite = hasWritten;
    hasWritten = false;
    page = await readSummaries(search, before, signal);
    isAwaited ||= followsWrite;
    return page.index;
  }

  keepFresh(commonPrefix(search), signal, load, outcome => {
    failure = outcome;
    draw();
    isAwaited = page === null;
  });
  return [el('div', {id: 'stream', class: 'row'}, pause, state),
    el('div', {onpointerenter: onPointer, onpointerleave: onPointer}, problem, list, footer)];
}

/** @type {(search: Search) => Bytes | undefined} A search of all keys gets those that the user may read. */
function unreadablePart(search) {
  if (search.key) return mayRead(search.key) ? undefined : search.key;
  if (search.prefixes.length > 0) return search.prefixes.find(prefix => !mayRead(prefix));
  return isFiltered(search) || mayRead('') ? undefined : '';
}

/** @type {import('./route.js').Tab} */
export const historyTab = root => (parameters, signal) => {
  const search = searchOf(parameters), unreadable = unreadablePart(search), form = searchForm(search);
  const focused = root.querySelector('form :focus')?.id;
  root.replaceChildren(el('div', 'row heading', el('h1', '', 'History')), el('section', 'card history', form,
    ...unreadable === undefined ? stream(search, parameters.before, signal) : [forbidden(unreadable)]));
  if (focused) document.getElementById(focused)?.focus();
};
