// Judges the members and the cluster. Only a member's word makes another one "down": a browser may
// fail to reach a healthy member, for a firewall or an authority that it does not trust.
import {cluster, isReached, leader, leadersOverview, majority, members, voters} from './members.js';
import {readings} from './samples.js';
import {DAY, age, count, day, list, size} from './words.js';

/**
 * @typedef {import('./dom.js').Tone} Tone
 * @typedef {import('./members.js').Member} Member
 * @typedef {import('./members.js').Listed} Listed
 * @typedef {{tone: Tone, word: string, reason?: string}} Condition
 * @typedef {{tone: Tone, title: string, detail: string}} Finding
 */

const BEHIND_ENTRIES = 1000; // as for /readyz
const BRIEF_SILENCE_MS = 1000; // as from an election to the first answers
const CERTIFICATE_WARNING_MS = 14 * DAY;
const STORE_WARNING_SHARE = 0.8;
const DISK_WARNING_SHARE = 0.1, DISK_WARNING_BYTES = 2 ** 30; // less than both is free

/** @type {Condition} */
const HEALTHY = {tone: 'good', word: 'healthy'};

/** @type {(m: Member) => Listed | undefined} */
export const seenByLeader = m => leadersOverview()?.members.find(listed => listed.id === m.id);
/** @type {(m: Member) => string | undefined} */
export const versionOf = m => isReached(m) ? m.status.version : (seenByLeader(m) ?? m.listed).version;

/** @type {(m: Member, listed: Listed) => Condition | undefined} */
function conditionByLeader(m, listed) {
  if (!listed.active) {
    const silence = listed.last_contact_ms ?? listed.unheard_ms ?? 0;
    const atLeast = listed.last_contact_ms === null ? 'at least ' : '';
    if (silence < BRIEF_SILENCE_MS)
      return isReached(m) ? undefined : {tone: 'bad', word: 'down', reason: 'It does not answer the leader.'};
    return {tone: 'bad', word: isReached(m) ? 'cut off' : 'down',
      reason: `The leader has not heard from it for ${atLeast}${age(silence)}.`};
  }
  if (listed.map_agrees === false)
    return {tone: 'bad', word: 'damaged', reason: 'Its store differs from that of the leader.'};
  if (listed.users_agree === false)
    return {tone: 'warn', word: 'misconfigured', reason: 'It has other users or tokens than the leader.'};
  // Under load a follower always lacks the entries that are on their way to it.
  if ((leadersOverview()?.commit ?? 0) - (listed.match ?? 0) > BEHIND_ENTRIES && listed.match)
    return {tone: 'warn', word: 'behind', reason: `It lacks ${count(listed.lag ?? 0, 'entry', 'entries')}.`};
  return undefined;
}

/** @type {(m: Member) => Condition} For a member of which neither it nor the leader tells. */
function conditionByOthers(m) {
  const {witness} = cluster;
  const state = witness?.members.find(other => other.id === m.id)?.state;
  if (m === leader() || state === 'ok') return HEALTHY;
  if (state === 'unreachable' || state === 'no_answer')
    return {tone: 'bad', word: 'down', reason: `It does not answer ${witness?.member}.`};
  return {tone: 'plain', word: 'unknown'};
}

/** @type {(m: Member) => Condition} */
export function conditionOf(m) {
  const listed = seenByLeader(m);
  if (!m.listed.client) return {tone: 'warn', word: 'expected', reason: 'It was added, and has not joined yet.'};
  const fault = listed && conditionByLeader(m, listed);
  if (fault) return fault;
  if (isReached(m) && !m.status.ready)
    return {tone: 'warn', word: 'not ready', reason: `It says: ${m.status.reason}.`};
  return listed || isReached(m) ? HEALTHY : conditionByOthers(m);
}

/** @returns {string} How many more voters may fail. */
function reserve() {
  if (voters().some(m => conditionOf(m).tone === 'plain')) return '';
  const spare = voters().filter(m => !['down', 'cut off'].includes(conditionOf(m).word)).length - majority();
  if (spare < 0) return `Writes fail, since they need ${majority()} of ${count(voters().length, 'voter')}.`;
  if (spare === 0) return 'Writes go on, but would stop if one more voter failed.';
  return `The cluster can lose ${count(spare, 'voter')} and go on.`;
}

/** @returns {Finding[]} One for the members of each condition. */
function findingsOfMembers() {
  const ailing = members().map(m => ({name: m.name, ...conditionOf(m)})).filter(c => c.reason);
  return [...new Set(ailing.map(c => c.word))].map(word => {
    const alike = ailing.filter(c => c.word === word), [{tone, reason}] = alike;
    const title = `${list(alike.map(c => c.name))} ${alike.length > 1 ? 'are' : 'is'} ${word}`;
    return {tone, title, detail: [alike.length === 1 && reason, leader() && reserve()].filter(Boolean).join(' ')};
  });
}

/** @type {(m: Member) => Finding[]} */
function findingsOfCertificate(m) {
  const end = readings.get(m.id)?.certificateEnd, left = Number(end) - Date.now();
  if (!end || left > CERTIFICATE_WARNING_MS) return [];
  const detail = `Its last day is ${day(end)}. Replace its file, and reload the member.`;
  if (left <= 0) return [{tone: 'bad', title: `The certificate of ${m.name} has ended`, detail}];
  return [{tone: 'warn', title: `The certificate of ${m.name} ends in ${age(left)}`, detail}];
}

/** @type {(m: Member) => Finding[]} */
function findingsOfDisk(m) {
  const {diskFreeBytes: free = Infinity, diskBytes: whole = 0} = readings.get(m.id) ?? {};
  if (free >= Math.min(DISK_WARNING_SHARE * whole, DISK_WARNING_BYTES)) return [];
  return [{tone: 'warn', title: `The disk of ${m.name} is nearly full`, detail: `${size(free)} are free.`}];
}

/** @returns {Finding[]} */
function findingsOfStore() {
  const full = members().filter(isReached).find(m => m.status.store_used > STORE_WARNING_SHARE * m.status.store_max);
  if (!full) return [];
  const {store_used: used, store_max: most} = full.status;
  return [{tone: 'warn', title: `The store is ${Math.round(100 * used / most)} % full`,
    detail: `${full.name} uses ${size(used)} of ${size(most)}. Delete keys, or raise -max-db-size.`}];
}

/** @returns {Finding[]} */
function findingsOfVersions() {
  const versions = [...new Set(members().flatMap(m => versionOf(m) ?? []))].sort();
  if (versions.length < 2) return [];
  return [{tone: 'warn', title: `The members run ${list(versions)}`, detail: 'Complete the upgrade.'}];
}

/** @returns {Finding} */
function withoutLeader() {
  const down = members().filter(m => conditionOf(m).word === 'down').map(m => m.name);
  const reached = members().filter(isReached).map(m => m.name);
  return {
    tone: 'bad',
    title: down.length > 0 ? `No leader: ${list(down)} ${down.length > 1 ? 'are' : 'is'} down` : 'No leader',
    detail: `Nothing can be written, and the keys shown may be out of date. An election needs ${majority()} of ` +
      `${count(voters().length, 'voter')}; this browser reaches ${list(reached)}.`,
  };
}

/** @type {(head: Member) => Finding} */
function withoutFault(head) {
  const unknown = members().filter(m => conditionOf(m).tone === 'plain').map(m => m.name);
  const total = members().length;
  if (unknown.length > 0)
    return {tone: 'good', title: `${head.name} leads, and has a majority`,
      detail: `Only the leader knows the state of ${list(unknown)}, and this browser does not reach it.`};
  if (total === 1)
    return {tone: 'good', title: 'The only member is healthy', detail: 'No other has a copy of its keys.'};
  return {tone: 'good', title: `All ${total} members are healthy`, detail: `${head.name} leads. ${reserve()}`};
}

/** @returns {Finding} */
function withoutAnswer() {
  if (!cluster.homeFailure)
    return {tone: 'warn', title: 'This server is not a member of a cluster', detail: 'It waits to join one.'};
  return {tone: 'bad', title: 'This browser reaches no member',
    detail: `${cluster.homeFailure.message} The fault may be in the cluster, or on the way to it.`};
}

/** @returns {Finding[]} At least one. The gravest is first, and makes the headline. */
export function findings() {
  const head = leader();
  if (!members().some(isReached)) return [withoutAnswer()];
  if (!head) return [withoutLeader()];
  const faults = [
    ...findingsOfMembers(), ...findingsOfStore(), ...members().flatMap(findingsOfDisk),
    ...members().flatMap(findingsOfCertificate), ...findingsOfVersions(),
  ];
  if (faults.length === 0) return [withoutFault(head)];
  return [...faults.filter(f => f.tone === 'bad'), ...faults.filter(f => f.tone !== 'bad')];
}
