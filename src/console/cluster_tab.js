// The tab Cluster: a headline, the problems, the members, the archive, and graphs.
import {archiveSection} from './archive.js';
import {badge, choice, el, factList, fill, icon} from './dom.js';
import {SPANS, graphs} from './graphs.js';
import {healthOf, problems, seenByLeader, verdict, versionOf} from './health.js';
import {cluster, isReached, leader, members, onMembers, responds} from './members.js';
import {explainFailure} from './recent.js';
import {go} from './route.js';
import {followSamples, gauges, refreshGauges} from './samples.js';
import {age, count, day, duration, list, moment, number, size} from './words.js';

/** @typedef {import('./members.js').Member} Member */

/** @param {Member} m */
function roleOf(m) {
  if (m === leader()) return 'leader';
  if (isReached(m)) return m.status.role;
  return m.listed.voter ? 'voter' : 'learner';
}

/** @param {Member} m */
function lagOf(m) {
  const listed = seenByLeader(m);
  // A new leader knows nothing of the log of a member that it has not reached.
  if (!listed?.match || m === leader()) return undefined;
  if (listed.lag) return count(listed.lag, 'entry', 'entries');
  return listed.active ? 'none' : undefined;
}

/** @param {Member} m */
function roundTripOf(m) {
  const us = seenByLeader(m)?.round_trip_us;
  return us === undefined ? undefined : duration(us / 1000);
}

/** @param {Member} m */
const priorityOf = m => (seenByLeader(m) ?? m.listed).leader_priority;
const doPrioritiesDiffer = () => new Set(members().flatMap(m => priorityOf(m) ?? [])).size > 1;

/** @param {import('./members.js').Backups} backups */
function backupFacts({newest, checked_ms: checkedMs, count: kept, failures, command_failures: commandFailures}) {
  const unchanged = newest && newest.age_ms > checkedMs ? `, unchanged ${age(checkedMs)} ago` : '';
  return {
    newest: newest ? `${age(newest.age_ms)} ago${unchanged}` : 'none yet',
    kept: number(kept) + (failures + commandFailures > 0 ? `, ${count(failures + commandFailures, 'failure')}` : ''),
  };
}

/** @param {{time: string} | null} [uploaded] It is undefined without -backup-command. */
const newestUpload = uploaded => uploaded === null ? 'none yet' : uploaded && moment(new Date(uploaded.time));

/** @param {Member} m */
function memberCard(m) {
  const {tone, word, reason} = healthOf(m);
  const status = isReached(m) ? m.status : undefined;
  const {diskFreeBytes = NaN, certificateEndS = NaN} = status && gauges.get(m.name) || {};
  const backups = status?.backups ? backupFacts(status.backups) : undefined;
  return el('article', {class: `card member ${tone}`, 'aria-label': m.name},
    el('div', 'row', el('h3', '', m.name), el('span', m === leader() ? 'badge accent' : 'soft', roleOf(m)),
      el('span', 'spacer'), badge(tone, word)),
    el('div', 'soft mono', m.listed.client),
    reason && el('p', 'reason', reason),
    factList([
      ['Version', versionOf(m)],
      ['Uptime', status && age(status.uptime_ms)],
      ['Lag', lagOf(m)],
      ['Round trip', roundTripOf(m)],
      ['Leader priority', doPrioritiesDiffer() && priorityOf(m)?.toString()],
      ['Disk free', diskFreeBytes >= 0 && size(diskFreeBytes)],
      ['Last backup', backups?.newest],
      ['Backups', backups?.kept],
      ['Newest upload', newestUpload(status?.backups?.uploaded)],
      ['Certificate expires', certificateEndS > 0 && day(new Date(certificateEndS * 1000))],
    ]));
}

function totals() {
  const head = leader(), status = (head && isReached(head) ? head : members().find(isReached))?.status;
  if (!status) return [];
  const {history} = status;
  return [factList([
    ['Keys', number(status.keys)],
    ['Store', `${size(status.store_used)} of ${size(status.store_max)}`],
    ['History', history && `${size(history.bytes)}, since ` +
      (history.floor_time ? moment(new Date(history.floor_time)) : 'the beginning')],
    ['Term', String(status.term)],
    ['Cluster ID', String(status.cluster)],
  ])];
}

/** Says which members lack figures, and that this is no fault of theirs. */
function reachNote() {
  const beyond = members().filter(m => m.url && !responds(m) && healthOf(m).tone !== 'bad');
  if (beyond.length === 0 || !members().some(isReached)) return [];
  const cause = cluster.isDirect ?
    'A firewall may be blocking access, or the browser may not trust the certificates.' :
    'The console queries other members only when it is opened at the client address of a member.';
  return [`This browser cannot reach ${list(beyond.map(m => m.name))}, so some figures are missing. ${cause} Try `,
    ...beyond.flatMap((m, i) => [i > 0 && ', ', el('a', {href: m.url + 'ui'}, m.listed.client)]), '.'];
}

/** @param {import('./health.js').Finding} problem */
const problemItem = ({tone, title, detail, code}) => el('li', '',
  badge(tone, tone === 'bad' ? 'critical' : 'warning'),
  el('div', '', el('b', '', title), el('p', 'soft', detail)), code && el('span', 'soft mono', code));

function headlineCard() {
  const {tone, title, detail} = verdict(), items = problems().map(problemItem);
  return el('div', `card headline ${tone}`,
    el('div', 'verdict', icon(tone), el('div', '', el('h1', '', title), el('p', '', detail))),
    items.length > 0 && el('ul', {id: 'problems', 'aria-label': 'Problems'}, ...items), ...totals());
}

/** @type {import('./route.js').Tab} */
export function clusterTab(root) {
  const headline = el('section', {id: 'headline'}), cards = el('div', {id: 'members', class: 'grid'});
  const note = el('p', {id: 'reach', class: 'soft footnote'}), spans = el('div');
  const curves = el('div', {id: 'graphs', class: 'grid'}), gaps = el('p', {id: 'gaps', class: 'soft footnote'});
  const archive = el('section', {id: 'archive'});
  root.append(headline, el('h2', '', 'Members'), cards, note, archive,
    el('div', 'row load', el('h2', '', 'Load'), el('span', 'spacer'), spans), curves, gaps);

  return (parameters, signal) => {
    const names = Object.keys(SPANS), span = names.find(name => name === parameters.span) ?? names[0];
    const drawGraphs = () => fill(curves, ...graphs(span)), failing = followSamples(drawGraphs, signal);
    fill(spans, choice('Period', names, span, name => go('cluster', {span: name})));
    drawGraphs();
    onMembers(() => {
      refreshGauges();
      fill(headline, headlineCard());
      fill(cards, ...members().map(memberCard));
      fill(note, ...reachNote());
      fill(archive, ...archiveSection());
      fill(gaps, failing().length > 0 && `The graphs may be incomplete. ${explainFailure(failing())}`);
      if (failing().length === members().filter(isReached).length) drawGraphs(); // no response will do it
    }, signal);
  };
}
