// The tab Cluster: a headline, the members, and graphs.
import {badge, el, factList, fill, icon} from './dom.js';
import {graphs, spanMs} from './graphs.js';
import {healthOf, findings, seenByLeader, versionOf} from './health.js';
import {cluster, isReached, leader, members, onMembers} from './members.js';
import {readings, showSamples} from './samples.js';
import {age, count, day, list, moment, number, size} from './words.js';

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

/** @param {import('./members.js').Backups} backups */
function backupFacts({newest, checked_ms: checkedMs, count: kept, failures, command_failures: commandFailures}) {
  const unchanged = newest && newest.age_ms > checkedMs ? `, unchanged ${age(checkedMs)} ago` : '';
  return {
    newest: newest ? `${age(newest.age_ms)} ago${unchanged}` : 'none yet',
    kept: number(kept) + (failures + commandFailures > 0 ? `, ${count(failures + commandFailures, 'failure')}` : ''),
  };
}

/** @param {Member} m */
function memberCard(m) {
  const {tone, word, reason} = healthOf(m);
  const status = isReached(m) ? m.status : undefined, reading = status && readings.get(m.id);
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
      ['Disk free', reading?.diskFreeBytes !== undefined && size(reading.diskFreeBytes)],
      ['Last backup', backups?.newest],
      ['Backups', backups?.kept],
      ['Certificate expires', reading?.certificateEnd && day(reading.certificateEnd)],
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
  const beyond = members().filter(m => m.url && !isReached(m) && healthOf(m).tone !== 'bad');
  if (beyond.length === 0 || !members().some(isReached)) return [];
  const cause = cluster.isDirect ?
    'A firewall may be blocking access, or the browser may not trust the certificates.' :
    'The console queries other members only when it is opened at the client address of a member.';
  return [`This browser cannot reach ${list(beyond.map(m => m.name))}, so some figures are missing. ${cause} Try `,
    ...beyond.flatMap((m, i) => [i > 0 && ', ', el('a', {href: m.url + 'ui'}, m.listed.client)]), '.'];
}

/** @type {import('./route.js').Tab} */
export function clusterTab(root) {
  const headline = el('section', {id: 'headline'}), cards = el('div', {id: 'members', class: 'grid'});
  const note = el('p', {id: 'reach', class: 'soft'}), span = el('span', 'soft');
  const curves = el('div', {id: 'graphs', class: 'grid graphs'});
  root.append(headline, el('h2', '', 'Members'), cards, note, el('h2', '', 'Load ', span), curves);

  function draw() {
    const [first, ...others] = findings();
    fill(headline, el('div', `card headline ${first.tone}`,
      el('div', 'verdict', icon(first.tone),
        el('div', '', el('h1', '', first.title), el('p', '', first.detail),
          ...others.map(other => el('p', '', el('b', '', other.title + '. '), other.detail)))),
      ...totals()));
    fill(cards, ...members().map(memberCard));
    fill(note, ...reachNote());
    fill(span, `in the last ${age(spanMs())}`);
    fill(curves, ...graphs());
  }

  return (_, signal) => {
    showSamples(signal);
    onMembers(draw, signal);
  };
}
