// The cards of the archives on the tab Cluster, from what raftctl archive has reported to the members.
import {badge, el, factList, notice} from './dom.js';
import {isReached, members} from './members.js';
import {age, count, moment} from './words.js';

/**
 * @typedef {import('./members.js').Archive} Archive
 * @typedef {import('./members.js').ArchiveMoment} ArchiveMoment
 */

/**
 * An archive is silent only if no member gets reports. A member that has just started cannot know yet that it is late.
 * @param {Archive} a
 */
const weightOf = a => a.silent ? 0 : 1 + Number(a.late) + Number(a.uploads?.late ?? false);

/** @type {(all: Archive[]) => Archive[]} Of each archive, the description that tells most. */
function merge(all) {
  const rising = [...all].sort((a, b) => weightOf(a) - weightOf(b) || b.report_age_ms - a.report_age_ms);
  return [...new Map(rising.map(a => [a.id, a])).values()].sort((a, b) => a.id - b.id);
}

/** @type {(a: Archive) => import('./health.js').Health} */
function healthOf(a) {
  if (a.disproved_revision)
    return {tone: 'bad', word: 'disproved',
      reason: `Its proof has failed at revision ${a.disproved_revision}, so it may rebuild wrong data.`};
  if (a.silent)
    return {tone: 'warn', word: 'silent', reason: `raftctl archive has not reported for ${age(a.report_age_ms)}.`};
  if (a.late) return {tone: 'warn', word: 'late', reason: 'It is not keeping up with the cluster.'};
  if (a.uploads?.late) return {tone: 'warn', word: 'late', reason: 'Its uploads fail or are too slow.'};
  return a.newest ? {tone: 'good', word: 'recording'} : {tone: 'plain', word: 'starting'};
}

/** @type {(at: ArchiveMoment | null, time?: string | null) => string} */
const describe = (at, time = at?.time) =>
  at && time ? `${moment(new Date(time))}, revision ${at.revision}` : 'none yet';

/** @param {Archive} a */
function card(a) {
  const {tone, word, reason} = healthOf(a), {uploads} = a;
  return el('article', {class: `card member ${tone}`, 'aria-label': 'Archive'},
    el('div', 'row', el('span', 'soft mono', a.location), el('span', 'spacer'), badge(tone, word)),
    reason && el('p', 'reason', reason),
    factList([
      ['Newest moment', describe(a.newest)],
      ['Oldest moment', a.oldest_time && moment(new Date(a.oldest_time))],
      ['Gaps', a.gaps > 0 && String(a.gaps)],
      ['Failed bases', a.base_failures > 0 && String(a.base_failures)],
      ['Newest uploaded moment', uploads && describe(uploads.newest)],
      ['Waiting for upload', uploads && uploads.waiting > 0 &&
        count(uploads.waiting, 'file') + (uploads.failing ? ', failing' : '')],
      ['Last proof', describe(a.proven, a.proof_time)],
      ['Last report', `${age(a.report_age_ms)} ago`],
    ]));
}

/** @returns {HTMLElement[]} Nothing if no archive is known or expected. */
export function archiveSection() {
  const views = members().filter(isReached).flatMap(m => m.status.archive ?? []);
  const cards = merge(views.flatMap(view => view.reports)).map(card);
  if (cards.length > 0) return [el('h2', '', 'Archive'), el('div', 'grid', ...cards)];
  if (!views.some(view => view.expected)) return [];
  return [el('h2', '', 'Archive'),
    notice('plain', 'An archive is expected, but none has been reported since the members started.')];
}
