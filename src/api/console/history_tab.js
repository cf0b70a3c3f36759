// The tab History: the revisions that have changed a key or a prefix, each with its differences.
import {LINES, ask, asFailure, parseLines} from './api.js';
import {decode, encode, shown, typed, valueOf} from './bytes.js';
import {toast} from './dialog.js';
import {diffView} from './diff.js';
import {badge, button, el, emptyState, fill, notice} from './dom.js';
import {editKey} from './editor.js';
import {keepFresh} from './live.js';
import {isReached, members, readUrl} from './members.js';
import {go, link} from './route.js';
import {mayRead, mayWrite, readableWithin, user} from './session.js';
import {rollBack, undoRevision} from './undo.js';
import {count, moment, number} from './words.js';
import {readPair} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {{key?: Bytes, prefix?: Bytes}} Subject One of the two; neither: all keys.
 * @typedef {{revision: number, time: string, user?: string, client?: string, key: string,
 *   created: number, changed: number, deleted: number, expired: number}} Summary
 * @typedef {{value?: string, value_base64?: string}} Valued
 * @typedef {Valued & {key: string, deleted?: boolean, previous?: Valued}} Change
 */

const PAGE_REVISIONS = 50, PAGE_CHANGES = 10, OPEN_AT_FIRST = 3;

/** @type {[field: 'created' | 'changed' | 'deleted' | 'expired', tone: import('./dom.js').Tone][]} */
const KINDS = [['created', 'good'], ['changed', 'warn'], ['deleted', 'bad'], ['expired', 'plain']];

/**
 * @param {Subject} subject
 * @param {import('./route.js').Parameters} parameters
 * @param {AbortSignal} signal
 * @returns {Promise<{lines: any[], next?: string, index: number}>}
 */
async function readHistory({key, prefix}, parameters, signal) {
  const path = 'history/' + encode(key ?? '').replace(/\//g, '%2F');
  const answer = await ask(readUrl(path, {prefix, ...parameters}), {signal, accept: LINES});
  const lines = parseLines(answer.text);
  return {lines: lines.filter(line => !line.next), next: lines.find(line => line.next)?.next, index: answer.index};
}

/** @type {(key: Bytes, value: Bytes) => Promise<void>} */
const restore = (key, value) =>
  readPair(key).then(present => editKey(present, value), error => toast(asFailure(error).message));

/** @param {Change} change */
function changeView(change) {
  const key = decode(change.key);
  const before = change.previous ? valueOf(change.previous) : null, after = change.deleted ? null : valueOf(change);
  return el('div', 'change',
    el('div', 'row', el('a', {class: 'mono', href: link('keys', {key})}, shown(key)), el('span', 'spacer'),
      before !== null && mayWrite(key) && button('Restore old value…', () => restore(key, before), 'quiet')),
    diffView(before, after));
}

/**
 * @param {HTMLElement} into
 * @param {Subject} subject
 * @param {number} revision
 * @param {AbortSignal} signal
 * @param {string} [before] The page of that revision.
 */
async function appendChanges(into, subject, revision, signal, before) {
  const last = el('div', '', el('p', 'soft', 'Loading…'));
  /** @type {(label: string, from?: string) => HTMLElement} */
  const more = (label, from) => button(label, () => {
    last.remove();
    appendChanges(into, subject, revision, signal, from);
  });
  into.append(last);
  try {
    const {lines, next} = await readHistory(subject,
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

/** @type {(subject: Subject, summary: Summary, signal: AbortSignal) => HTMLDetailsElement} */
function revisionView(subject, summary, signal) {
  const {revision} = summary, {key, prefix = ''} = subject, changes = el('div');
  const view = el('details', {'data-revision': revision}, headOf(summary), el('div', 'inside', changes, el('div', 'row',
    mayWrite(decode(summary.key)) && button('Undo…', () => undoRevision(revision)),
    !key && mayWrite(prefix) && button('Roll back to here…', () => rollBack(prefix, revision)))));
  view.addEventListener('toggle', () => appendChanges(changes, subject, revision, signal), {once: true});
  return view;
}

/**
 * Adds and removes revisions, and leaves the others as they are. One that is open stays even if
 * newer ones have pushed it off the page, since its user may be reading it.
 * @type {(list: HTMLElement, subject: Subject, summaries: Summary[], signal: AbortSignal) => void}
 */
function mergeRevisions(list, subject, summaries, signal) {
  const views = [...list.querySelectorAll('details')], newest = Number(views[0]?.dataset.revision ?? 0);
  const fresh = summaries.filter(s => s.revision > newest).map(s => revisionView(subject, s, signal));
  for (const view of views)
    if (!view.open && !summaries.some(s => s.revision === Number(view.dataset.revision))) view.remove();
  list.prepend(...fresh);
  if (views.length === 0) for (const view of fresh.slice(0, OPEN_AT_FIRST)) view.open = true;
}

function floorNote() {
  const time = members().find(isReached)?.status.history?.floor_time;
  return time ? `The history reaches back to ${moment(new Date(time))}.` : 'There are no earlier changes.';
}

/** @param {Subject} subject */
function subjectForm({key, prefix}) {
  const kind = el('select', {'aria-label': 'Which keys'}, el('option', {value: 'prefix'}, 'Keys that begin with'),
    el('option', {value: 'key', selected: Boolean(key)}, 'The key'));
  const field = el('input', {id: 'search', class: 'mono', value: shown(key ?? prefix ?? ''), placeholder: 'anything',
    'aria-label': 'Key or prefix', autocapitalize: 'off', spellcheck: 'false'});
  /** @param {Event} event */
  const onsubmit = event => {
    event.preventDefault();
    go('history', {[kind.value]: typed(field.value)});
  };
  return el('form', {class: 'row search', role: 'search', onsubmit}, kind, field, el('button', '', 'Show'));
}

/** @param {Bytes} prefix */
const forbidden = prefix => emptyState(`${user.name} may not read all of these keys`,
  ...readableWithin(prefix).flatMap((own, i) => [i === 0 ? 'See the history of ' : ', ',
    el('a', {class: 'mono', href: link('history', {prefix: own})}, shown(own))]));

/** @type {import('./route.js').Tab} */
export const historyTab = root => ({key, prefix, before}, signal) => {
  // A browser removes the keys "." and ".." from a path, so they are taken as prefixes.
  const subject = key && !/^\.\.?$/.test(key) ? {key} : {prefix: key || prefix};
  const watched = key || prefix || '';
  const problem = el('div', {role: 'alert'}), list = el('div', {id: 'revisions'}), footer = el('div', {id: 'pager'});
  const wasTyping = document.activeElement?.id === 'search', form = subjectForm(subject);
  root.replaceChildren(el('div', 'row heading', el('h1', '', 'History')), problem,
    el('section', 'card history', form, list, footer));
  if (wasTyping) form.querySelector('input')?.focus();
  if (!mayRead(watched)) return fill(footer, forbidden(watched));

  async function load() {
    const page = {summary: '1', limit: String(PAGE_REVISIONS), before};
    const {lines, next, index} = await readHistory(subject, page, signal);
    mergeRevisions(list, subject, lines, signal);
    if (lines.length === 0 && !before) fill(footer, emptyState('No changes', floorNote()));
    else fill(footer, el('div', 'row', el('span', 'soft', !next && floorNote()), el('span', 'spacer'),
      before && el('a', {class: 'button', href: link('history', subject)}, 'Newest'),
      next && el('a', {class: 'button', href: link('history', {...subject, before: next})}, 'Older')));
    return index;
  }

  fill(footer, el('p', 'soft', 'Loading…'));
  keepFresh(watched, signal, load, failure => fill(problem, failure && notice('bad', failure.message)));
};
