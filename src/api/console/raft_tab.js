// The tab Raft: a lesson on terms, elections and logs, with this cluster as its example.
import {badge, el, fill} from './dom.js';
import {healthOf} from './health.js';
import {USUAL_POLL_MS, cluster, isReached, leader, majority, members, onMembers, voters} from './members.js';
import {link} from './route.js';
import {count, moment} from './words.js';

/**
 * @typedef {import('./members.js').Member} Member
 * @typedef {import('./members.js').Status} Status
 * @typedef {import('./dom.js').Tone} Tone
 */

const POLL_MS = 250, EVENTS_KEPT = 100, BOXES = 8;

/** @type {Record<string, string>} */
const ROLES = {
  leader: 'accepts writes, and sends entries and heartbeats',
  follower: "replicates the leader's log, and votes in elections",
  precandidate: 'has no leader, and asks whether a majority would vote for it before it starts a term',
  candidate: 'has started a term, voted for itself, and is requesting votes',
  learner: "replicates the leader's log, but has no vote",
  joining: 'is waiting to become a member',
};

const STATES = {
  missing: 'has not reached this member.',
  appended: "is in this member's log; a new leader may replace it.",
  committed: 'is stored permanently on a majority of the voters.',
  applied: "is committed, and applied to this member's store.",
};

// ---- the story, which is noted whichever tab is open ----

/** @type {{time: Date, text: string, tone: Tone}[]} The newest is first. */
const story = [];
/** @type {Map<number, {status: Status, wasReached: boolean}>} What was last told of each member. */
const told = new Map();
let toldTerm = 0;

/** @type {(text: string, tone?: Tone) => void} */
function tell(text, tone = 'plain') {
  story.unshift({time: new Date(), text, tone});
  story.splice(EVENTS_KEPT);
}

/** @param {Status} s */
function tellOfTerm(s) {
  if (!s.leader || s.term <= toldTerm) return;
  tell(toldTerm === 0 ? `${s.leader} is the leader in term ${s.term}.` :
    `${s.leader} has won the election of term ${s.term}, with at least ${majority()} of ${voters().length} votes. ` +
    'Each member has one vote in a term, for a candidate whose log is not behind its own.', 'good');
  toldTerm = s.term;
}

/** @type {(old: Status, s: Status) => void} */
function tellOfRole(old, s) {
  if (s.role === 'leader' || old.role === s.role && old.term === s.term && old.leader === s.leader) return;
  if (s.role.endsWith('candidate')) tell(`${s.name} ${ROLES[s.role]}.`, 'warn');
  else if (s.leader) tell(`${s.name} ${s.term > old.term ? `learns of term ${s.term} and ` : ''}follows ${s.leader}.`);
  else if (old.role === 'leader') tell(`${s.name} has stepped down, and is waiting for a leader.`, 'warn');
}

/** Notes what lies between the last answers of the members and the present ones. */
export function narrate() {
  for (const m of members()) {
    const old = told.get(m.id), {status} = m;
    if (!status) continue;
    if (old && cluster.isDirect && old.wasReached !== isReached(m)) {
      if (old.wasReached) tell(`${m.name}, the ${status.role}, has stopped responding to this browser.`, 'bad');
      else tell(`${m.name} is responding again.`);
    }
    tellOfTerm(status);
    if (old) tellOfRole(old.status, status);
    told.set(m.id, {status, wasReached: isReached(m)});
  }
}

// ---- the tab ----

/** @type {(index: number, s: Status) => keyof STATES} */
function stateOfEntry(index, s) {
  if (index <= s.applied) return 'applied';
  if (index > s.log_last) return 'missing';
  return index <= s.commit ? 'committed' : 'appended';
}

/** @type {(s: Status, last: number) => HTMLElement[]} */
const boxes = (s, last) => Array.from({length: BOXES}, (_, i) => {
  const index = last - BOXES + 1 + i, state = stateOfEntry(index, s);
  return el('span', {class: `entry ${state}`, title: `${index}: ${state}`},
    index < 1000 ? String(index) : '…' + String(index).slice(-2));
});

/** @type {(m: Member, last: number) => HTMLElement} */
function memberCard(m, last) {
  const {status} = m, {tone, word} = healthOf(m), role = isReached(m) ? m.status.role : '';
  return el('article', {class: `card member ${tone}`, 'aria-label': m.name},
    el('div', 'row', el('h3', '', m.name), role && el('span', role === 'leader' ? 'badge accent' : 'badge plain', role),
      tone === 'bad' && badge(tone, word), el('span', 'spacer'), el('span', 'soft', status && `term ${status.term}`)),
    el('p', 'soft', role ? `It ${ROLES[role]}.` : 'It is not responding to this browser.',
      !role && status && ' Its log as last seen:'),
    status && el('div', {class: role ? 'log' : 'log old', 'aria-hidden': 'true'}, ...boxes(status, last)),
    status && el('div', 'soft', `appended ${status.log_last}, committed ${status.commit}, applied ${status.applied}`));
}

function summary() {
  const head = leader(), need = `${majority()} of ${count(voters().length, 'voter')}`;
  if (!members().some(isReached)) return '';
  if (!head) return `No leader. An election needs ${need}.`;
  return `${head.name} is the leader in term ${toldTerm}. A write needs ${need}.`;
}

/** @type {import('./route.js').Tab} */
export function raftTab(root) {
  const state = el('span', {id: 'summary', class: 'soft'}), cards = el('div', {id: 'logs', class: 'grid'});
  const events = el('ol', {id: 'events', tabindex: 0, 'aria-label': 'Events, newest first'}), command = el('kbd');
  root.append(el('div', 'row heading', el('h1', '', 'Raft at work'), state), cards, el('div', 'grid wide',
    el('section', 'card', el('h2', '', 'Terms and elections'),
      el('p', '', 'A ', el('b', '', 'term'), " is a numbered period with at most one leader. When the leader's " +
        'heartbeats stop, the follower whose random timeout expires first starts the next term and requests votes. ' +
        "If the leader's process exits, raftd detects this and does not wait for the timeout."),
      el('p', 'soft', 'To cause an election in ', el('kbd', '', 'raftd dev'), ', type ', command, '; ',
        el('kbd', '', 'resume'), ' with its name brings a member back. Elections are often too fast to see.'),
      events),
    el('section', 'card', el('h2', '', 'Latest log entries'),
      el('p', '', 'Each box above is an ', el('b', '', 'entry'), ', with its index. The leader appends an entry per ' +
        'write, and an empty entry when it is elected, and replicates them to the other members.'),
      ...Object.entries(STATES).map(([name, meaning]) => el('p', '', el('span', `entry ${name}`, name), ` ${meaning}`)),
      el('p', 'soft', 'To add an entry, write a key in ', el('a', {href: link('keys')}, 'Keys'), '. Its index is the ' +
        'revision that ', el('a', {href: link('history')}, 'History'), ' shows.'))));

  function draw() {
    const last = Math.max(BOXES, ...members().map(m => m.status?.log_last ?? 0));
    fill(state, summary());
    fill(command, `pause ${leader()?.name ?? 'a'}`);
    fill(cards, ...members().map(m => memberCard(m, last)));
    fill(events, ...story.map(({time, text, tone}) =>
      el('li', tone, el('time', 'soft', moment(time)), el('span', '', text))));
  }

  return (_, signal) => {
    cluster.pollMs = POLL_MS;
    signal.addEventListener('abort', () => Object.assign(cluster, {pollMs: USUAL_POLL_MS}));
    onMembers(draw, signal);
  };
}
