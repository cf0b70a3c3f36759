// Judges the members and the cluster. Only a member's word makes another one "down": a browser may
// fail to reach a healthy member, for a firewall or a CA that it does not trust.
import {cluster, isReached, leader, leadersOverview, majority, members, refusal, responds, voters} from './members.js';
import {age, count, list} from './words.js';

/**
 * @typedef {import('./dom.js').Tone} Tone
 * @typedef {import('./members.js').Member} Member
 * @typedef {import('./members.js').Listed} Listed
 * @typedef {import('./members.js').Condition} Condition
 * @typedef {{tone: Tone, word: string, reason?: string}} Health
 * @typedef {{tone: Tone, title: string, detail: string, code?: string}} Finding
 */

const BEHIND_ENTRIES = 1000; // as for /readyz
const BRIEF_SILENCE_MS = 1000; // as from an election to the first answers
const RECONNECT_MS = 5000; // for the leader to reach a member that runs again, and for a poll to show it
const OUT_OF_CONTACT = ['down', 'starting', 'unresponsive', 'partitioned'];
// The leader's conditions of which healthByLeader tells.
const TOLD_AS_HEALTH = ['stores_differ', 'users_differ'];

/** @type {Health} */
const HEALTHY = {tone: 'good', word: 'healthy'};

/** @type {(m: Member) => Listed | undefined} */
export const seenByLeader = m => leadersOverview()?.members.find(listed => listed.id === m.id);
/** @type {(m: Member) => string | undefined} */
export const versionOf = m => isReached(m) ? m.status.version : (seenByLeader(m) ?? m.listed).version;

/** @type {(m: Member) => Condition[]} The gravest is first. */
const conditionsOf = m => isReached(m) ? m.status.conditions?.filter(c => !TOLD_AS_HEALTH.includes(c.code)) ?? [] : [];
/** @type {(c: {severity?: string}) => Tone} */
export const toneOf = c => c.severity === 'critical' ? 'bad' : 'warn';

/**
 * For how long the member is known to have run while the leader did not hear it. The two reports
 * are from different moments, and the member may have stopped or resumed between them.
 * @type {(m: import('./members.js').Reached, silence: number) => number}
 */
function runningUnheardMs(m, silence) {
  const leaderSeen = leader()?.seen ?? 0;
  const begin = Math.max(leaderSeen - silence, m.reachedSince, m.seen - m.status.uptime_ms);
  return Math.min(m.seen, leaderSeen) - begin;
}

/** @type {(m: Member, listed: Listed) => Health | undefined} For a member that the leader does not hear. */
function healthOfSilent(m, listed) {
  const silence = listed.last_contact_ms ?? listed.unheard_ms ?? 0;
  const atLeast = listed.last_contact_ms === null ? 'at least ' : '';
  if (silence < BRIEF_SILENCE_MS)
    return responds(m) ? undefined : {tone: 'bad', word: 'down', reason: 'It is not responding to the leader.'};
  const reason = `The leader has not heard from it for ${atLeast}${age(silence)}.`;
  if (!responds(m)) return {tone: 'bad', word: 'down', reason};
  if (isReached(m) && m.status.uptime_ms < RECONNECT_MS)
    return {tone: 'warn', word: 'starting', reason: 'The leader has not heard from it since it started.'};
  if (isReached(m) && runningUnheardMs(m, silence) >= RECONNECT_MS)
    return {tone: 'bad', word: 'partitioned',
      reason: `${reason} It is running, so check the connection to its peer address ${listed.peer}.`};
  return {tone: 'bad', word: 'unresponsive', reason};
}

/** @type {(m: Member, listed: Listed) => Health | undefined} */
function healthByLeader(m, listed) {
  if (!listed.active) return healthOfSilent(m, listed);
  if (listed.map_agrees === false)
    return {tone: 'bad', word: 'corrupt', reason: "Its store differs from the leader's store."};
  if (listed.users_agree === false)
    return {tone: 'warn', word: 'misconfigured', reason: "Its users or tokens differ from the leader's."};
  if (listed.needs_snapshot) return {tone: 'warn', word: 'behind', reason: 'It needs a snapshot from the leader.'};
  // Under load a follower always lacks the entries that are on their way to it.
  if ((leadersOverview()?.commit ?? 0) - (listed.match ?? 0) > BEHIND_ENTRIES && listed.match)
    return {tone: 'warn', word: 'behind', reason: `It lags by ${count(listed.lag ?? 0, 'entry', 'entries')}.`};
  return undefined;
}

/** @type {(m: Member) => Health} For a member of which neither it nor the leader tells. */
function healthByOthers(m) {
  const {witness} = cluster;
  const state = witness?.members.find(other => other.id === m.id)?.state;
  if (m === leader() || state === 'ok') return HEALTHY;
  if (state === 'unreachable' || state === 'no_answer')
    return {tone: 'bad', word: 'down', reason: `It is not responding to ${witness?.member}.`};
  return {tone: 'plain', word: 'unknown'};
}

/** @type {(m: Member) => Health} */
export function healthOf(m) {
  const listed = seenByLeader(m);
  if (m.listed.from_etcd)
    return {tone: 'warn', word: 'expected', reason: 'It joins when it is restarted as raftd with its usual flags.'};
  if (!m.listed.client) return {tone: 'warn', word: 'expected', reason: 'It was added but has not joined yet.'};
  const fault = listed && healthByLeader(m, listed);
  if (fault) return fault;
  if (isReached(m) && !m.status.ready)
    return {tone: 'warn', word: 'not ready', reason: `Reason: ${m.status.reason}.`};
  const [gravest] = conditionsOf(m);
  if (listed?.link_broken && gravest?.severity !== 'critical')
    return {tone: 'warn', word: 'partly connected', reason: 'It lacks a link to another voter, which elections need.'};
  if (gravest) return {tone: toneOf(gravest), word: 'needs attention'};
  return listed || isReached(m) ? HEALTHY : healthByOthers(m);
}

const spareVoters = () => voters().filter(m => !OUT_OF_CONTACT.includes(healthOf(m).word)).length - majority();

/** @type {(m: Member) => boolean} It responds to the leader, but adds no fault tolerance. */
function isImpeded(m) {
  const listed = seenByLeader(m);
  if (!listed?.active) return false;
  const isStalled = isReached(m) && m.status.conditions?.some(c => c.code === 'stalled');
  return Boolean(listed.full || listed.needs_snapshot || listed.link_broken || isStalled);
}

/** @returns {string} How many more voters may fail. */
function reserve() {
  if (voters().some(m => healthOf(m).tone === 'plain')) return '';
  const head = leader();
  if (head && conditionsOf(head).some(c => c.stops_writes)) return '';
  const spare = spareVoters();
  if (spare < 0) return `Writes fail because they need ${majority()} of ${count(voters().length, 'voter')}.`;
  const canLose = spare - voters().filter(isImpeded).length;
  if (canLose <= 0) return 'Writes still succeed, but would stop if one more voter failed.';
  return `The cluster can lose ${count(canLose, 'voter')} and stay available.`;
}

/** @returns {Finding[]} One for the members in each state of health. */
function findingsOfMembers() {
  const ailing = members().map(m => ({name: m.name, ...healthOf(m)})).filter(c => c.reason);
  return [...new Set(ailing.map(c => c.word))].map(word => {
    const alike = ailing.filter(c => c.word === word), [{tone, reason}] = alike;
    const title = `${list(alike.map(c => c.name))} ${alike.length > 1 ? 'are' : 'is'} ${word}`;
    return {tone, title, detail: alike.length === 1 && reason || ''};
  });
}

/** @param {string} message "CAUSE; NEXT STEP" of a condition, or "EVENT; REASON". */
export function splitMessage(message) {
  const [title, ...rest] = message.split('; '), detail = rest.join('; ');
  return {title, detail: detail && `${detail[0].toUpperCase()}${detail.slice(1)}.`};
}

/** @returns {Finding[]} One for all members that report the same message. */
function findingsOfConditions() {
  const {joining} = cluster;
  const all = members().flatMap(m => conditionsOf(m).map(c => ({...c, name: m.name})))
    .concat(joining?.conditions?.map(c => ({...c, name: joining.name})) ?? []);
  return [...new Set(all.map(c => c.message))].map(message => {
    const alike = all.filter(c => c.message === message), {title, detail} = splitMessage(message);
    return {tone: toneOf(alike[0]), title: `${list(alike.map(c => c.name))}: ${title}`, detail, code: alike[0].code};
  });
}

/** @returns {Finding[]} */
function findingsOfVersions() {
  const versions = [...new Set(members().flatMap(m => versionOf(m) ?? []))]
    .sort((a, b) => a.localeCompare(b, 'en', {numeric: true}));
  if (versions.length < 2) return [];
  return [{tone: 'warn', title: `The members run ${list(versions)}`, detail: 'Complete the upgrade.'}];
}

/** @returns {Finding} */
function withoutLeader() {
  const down = members().filter(m => healthOf(m).word === 'down').map(m => m.name);
  const reached = members().filter(responds).map(m => m.name);
  return {
    tone: 'bad',
    title: down.length > 0 ? `No leader: ${list(down)} ${down.length > 1 ? 'are' : 'is'} down` : 'No leader',
    detail: `Writes are unavailable, and the keys shown may be stale. An election needs ${majority()} of ` +
      `${count(voters().length, 'voter')}; this browser can reach ${list(reached)}.`,
  };
}

/** @type {(head: Member) => Finding} */
function withoutFault(head) {
  const unknown = members().filter(m => healthOf(m).tone === 'plain').map(m => m.name);
  const total = members().length;
  if (unknown.length > 0)
    return {tone: 'good', title: `${head.name} is the leader and has a quorum`,
      detail: `Only the leader knows the state of ${list(unknown)}, and this browser has no report from the leader.`};
  if (total === 1)
    return {tone: 'good', title: 'The only member is healthy', detail: 'Its keys are not replicated.'};
  return {tone: 'good', title: `All ${total} members are healthy`, detail: `${head.name} is the leader. ${reserve()}`};
}

/** @returns {Finding} */
function withoutAnswer() {
  if (refusal())
    return {tone: 'warn', title: 'The state of the cluster is unknown', detail: 'No member has reported it.'};
  if (cluster.joining?.conditions?.some(c => c.code === 'takeover_waiting'))
    return {tone: 'warn', title: 'This server is waiting to take over from etcd', detail: 'It serves no keys yet.'};
  if (!cluster.homeFailure)
    return {tone: 'warn', title: 'This server is not a member of a cluster', detail: 'It is waiting to join.'};
  return {tone: 'bad', title: 'This browser cannot reach any member',
    detail: `${cluster.homeFailure.message} The fault may be in the cluster or in the network.`};
}

/** @returns {Finding[]} Critical problems are first. */
export function problems() {
  const conditions = findingsOfConditions();
  const all = leader() ? [...findingsOfMembers(), ...conditions, ...findingsOfVersions()] : conditions;
  return [...all.filter(f => f.tone === 'bad'), ...all.filter(f => f.tone !== 'bad')];
}

/** @returns {Finding} The headline, which is about the cluster as a whole. */
export function verdict() {
  const head = leader(), all = problems();
  if (!members().some(isReached)) return withoutAnswer();
  if (!head) return withoutLeader();
  if (all.length === 0) return withoutFault(head);
  const detail = `${head.name} is the leader. ${reserve()}`;
  if (spareVoters() < 0) return {tone: 'bad', title: 'The cluster has no quorum', detail};
  if (conditionsOf(head).some(c => c.stops_writes)) return {tone: 'bad', title: 'The cluster rejects writes', detail};
  const critical = all.filter(f => f.tone === 'bad').length, counts = [];
  if (critical > 0) counts.push(count(critical, 'critical problem'));
  if (critical < all.length) counts.push(count(all.length - critical, 'warning'));
  return {tone: all[0].tone, title: `The cluster has ${list(counts)}`, detail};
}
