// The tab Events: the elections, outages, membership changes and conditions of all members in one timeline.
import {choice, el, emptyState, fill, notice} from './dom.js';
import {splitMessage, toneOf} from './health.js';
import {isReached, leader, majority, members, onMembers, responds, voters} from './members.js';
import {explainFailure, followRecent} from './recent.js';
import {go} from './route.js';
import {age, count, list, moment} from './words.js';

/**
 * @typedef {{uptime_ms: number, term: number, type: string, member: string, message: string, cause?: string,
 *   index?: number, code?: string, severity?: string}} MemberEvent An element of /events.
 * @typedef {MemberEvent & {at: number, reporters: string[]}} Row `at` is by this browser's clock.
 */

const SAME_EVENT_MS = 5000; // members notice a change of leader within this time of each other
const UNCERTAIN_MS = 1000; // the possible error when the times of two members are compared
const ROWS_SHOWN = 300;
const KINDS = ['all', 'elections', 'members', 'conditions'];

/** @type {Map<string, import('./recent.js').Report>} The last of each member, even if it is now down. */
const reports = new Map();

// ---- merging ----

/** @param {MemberEvent} e Equal for the reports of one event by different members. */
function identityOf(e) {
  if (e.index) return `${e.type} ${e.index} ${e.member}`;
  if (e.type === 'elected' || e.type === 'leader_found') return `leader ${e.term}`;
  return `${e.type} ${e.term} ${e.member} ${e.cause ?? e.code}`;
}

/** @param {Row[]} rows Oldest first. */
function withoutDuplicates(rows) {
  /** @type {Map<string, Row>} */
  const latest = new Map();
  return rows.filter(row => {
    const [reporter] = row.reporters, first = latest.get(identityOf(row));
    const isSame = first && !first.reporters.includes(reporter) && (row.index || row.at - first.at < SAME_EVENT_MS);
    if (!isSame) {
      latest.set(identityOf(row), row);
      return true;
    }
    // Only the winner knows the cause.
    Object.assign(first, row.type === 'elected' ? row : {}, {reporters: [...first.reporters, reporter]});
    return false;
  });
}

/** @param {Row[]} rows An election takes milliseconds, so terms order its events better than times do. */
function orderByTerm(rows) {
  /** @type {(a: Row, b: Row) => boolean} */
  const areSwapped = (a, b) => a.term > b.term && b.type !== 'started' && b.at - a.at < UNCERTAIN_MS;
  for (let i = 1; i < rows.length; i++)
    for (let j = i; j > 0 && areSwapped(rows[j - 1], rows[j]); j--) [rows[j - 1], rows[j]] = [rows[j], rows[j - 1]];
  return rows;
}

/** @returns {Row[]} Newest first. */
function timeline() {
  const rows = [...reports.values()].flatMap(({name, startedAt, body}) =>
    body.events.map((/** @type {MemberEvent} */ e) => ({...e, at: startedAt + e.uptime_ms, reporters: [name]})));
  return orderByTerm(withoutDuplicates(rows.sort((a, b) => a.at - b.at))).reverse();
}

// ---- the tab ----

/** @param {Row} row */
function kindOf(row) {
  if (row.code) return 'conditions';
  return row.index || ['started', 'follower_lost', 'follower_regained'].includes(row.type) ? 'members' : 'elections';
}

/** @param {Row} row */
function colourOf(row) {
  if (row.type === 'condition_raised') return toneOf(row);
  if (['elected', 'follower_regained', 'condition_cleared'].includes(row.type)) return 'good';
  if (['leader_lost', 'follower_lost'].includes(row.type)) return 'bad';
  if (row.cause === 'no_quorum' || row.cause === 'disk_hung') return 'bad';
  return row.index ? 'accent' : 'plain';
}

/** @param {Row} row */
function item(row) {
  const {title, detail} = splitMessage(row.message), reporters = list([...row.reporters].sort());
  // A new member knows only the ID of its first leader.
  const name = members().find(m => String(m.id) === row.member)?.name ?? row.member;
  /** @type {Record<string, string>} */
  const titles = {
    leader_lost: `${reporters} lost contact with leader ${name}`,
    leader_found: `${reporters} began to follow ${name}`,
    condition_raised: `${row.member}: ${title}`,
  };
  const place = row.code ?? (row.index ? `entry ${row.index}` : row.term > 0 && `term ${row.term}`);
  return el('li', colourOf(row),
    el('div', 'when', el('time', '', moment(new Date(row.at))), el('span', 'soft', `${age(Date.now() - row.at)} ago`)),
    el('div', 'what', el('b', '', titles[row.type] ?? title), el('p', 'soft', detail)),
    el('div', 'source soft', place && el('span', '', place), el('span', '', `reported by ${reporters}`)));
}

function summary() {
  const head = leader(), need = `${majority()} of ${count(voters().length, 'voter')}`;
  const terms = members().filter(isReached).map(m => m.status.term);
  if (terms.length === 0) return '';
  if (!head) return `No leader. An election needs ${need}.`;
  return `${head.name} is the leader in term ${Math.max(...terms)}. A write needs ${need}.`;
}

/** @param {string[]} failing */
function gapNotice(failing) {
  const missing = members().filter(m => m.url && !isReached(m));
  const beyond = missing.filter(m => !responds(m)).map(m => m.name);
  return missing.length + failing.length > 0 && notice('warn', 'Some events may be missing.',
    beyond.length > 0 && ` This browser cannot reach ${list(beyond)}.`,
    failing.length > 0 && ` ${explainFailure(failing)}`);
}

/** @type {import('./route.js').Tab} */
export function eventsTab(root) {
  const state = el('span', {id: 'summary', class: 'soft'}), filter = el('div'), gaps = el('div', {id: 'gaps'});
  const events = el('section', {id: 'events', class: 'card'});
  root.append(el('div', 'row heading', el('h1', '', 'Events'), state, el('span', 'spacer'), filter), gaps, events,
    el('p', 'soft footnote', 'Each member keeps its latest events in memory until it stops. ',
      el('kbd', '', 'raftd dev'), ' prints the address of an animated lesson on Raft.'));

  return (parameters, signal) => {
    const kind = KINDS.find(name => name === parameters.kind) ?? 'all';
    const failing = followRecent('events', report => {
      reports.set(report.name, report);
      drawEvents();
    }, signal);

    function drawEvents() {
      const rows = timeline().filter(row => kind === 'all' || kindOf(row) === kind);
      fill(events, rows.length === 0 ? emptyState('No events') :
        el('ol', {'aria-label': 'Events, newest first'}, ...rows.slice(0, ROWS_SHOWN).map(item)),
      rows.length > ROWS_SHOWN && el('p', 'soft footnote', `Only the newest ${ROWS_SHOWN} events are shown.`));
    }

    fill(filter, choice('Kind of event', KINDS, kind, name => go('raft', {kind: name})));
    drawEvents();
    onMembers(() => {
      fill(state, summary());
      fill(gaps, gapNotice(failing()));
      if (!members().some(isReached)) drawEvents(); // the ages still change
    }, signal);
  };
}
