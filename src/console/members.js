// Keeps asking the members for their state, and knows which of them this browser reaches. That says
// nothing about their health, which health.js judges.
import {HOME, UNAUTHORIZED, ask, askJson, asFailure, parse, pause, sleep} from './api.js';
import {query} from './route.js';
import {hasTimedToken, user} from './session.js';

/**
 * The answers of /status and /cluster, as far as the console reads them.
 * @typedef {{code: string, severity: string, stops_writes: boolean, message: string}} Condition
 * @typedef {{count: number, newest: {age_ms: number} | null, checked_ms: number, failures: number,
 *   command_failures: number, uploaded?: {time: string} | null}} Backups
 * @typedef {{time: string, revision: number}} ArchiveMoment
 * @typedef {{id: number, location?: string, report_age_ms: number, silent: boolean, late: boolean,
 *   newest: ArchiveMoment | null, oldest_time: string | null, gaps: number, base_failures: number,
 *   proven: ArchiveMoment | null, proof_time: string | null, disproved_revision: number,
 *   uploads: {newest: ArchiveMoment | null, waiting: number, failing: boolean, late: boolean} | null}} Archive
 * @typedef {{id: number, cluster: number, name: string, version: string, role: string, term: number,
 *   leader: string | null, leader_id: number | null, keys: number, log_last: number, commit: number,
 *   applied: number, store_used: number, store_max: number, uptime_ms: number, ready: boolean, reason?: string,
 *   history: {floor: number, floor_time: string | null, bytes: number} | null, conditions?: Condition[],
 *   backups?: Backups | null, archive?: {expected: boolean, reports: Archive[]}}} Status
 * @typedef {{cluster: number, term: number, commit: number, leader_id: number | null, members: Listed[]}} Overview
 * @typedef {{id: number, name: string, role: string, voter: boolean, client: string, peer: string, version?: string,
 *   tls?: boolean, active?: boolean, match?: number, lag?: number, last_contact_ms?: number | null,
 *   unheard_ms?: number, map_agrees?: boolean, users_agree?: boolean, full?: boolean,
 *   needs_snapshot?: boolean, from_etcd?: boolean, link_broken?: boolean, round_trip_us?: number,
 *   leader_priority?: number}} Listed
 */
/**
 * @typedef {object} Member
 * @property {number} id
 * @property {string} name
 * @property {Listed} listed Its entry in the newest list of members.
 * @property {string} url It is empty for a member that has not joined yet.
 * @property {string} [reachedAt] The address at which it answers this browser, while it does.
 * @property {Status} [status] The last one that it has sent.
 * @property {Overview} [overview] The last one that it has sent.
 * @property {number} [seen] The time of that status.
 * @property {number} [reachedSince] Since when it has answered this browser without a failure.
 * @typedef {Member & {reachedAt: string, status: Status, seen: number, reachedSince: number}} Reached
 */
/**
 * The member at HOME reaches the others over its own links, and tells an administrator.
 * @typedef {{member: string, members: {id: number, state: string}[]}} Witness
 */

const POLL_MS = 1000, TIMEOUT_MS = 4000, RETRY_MS = 2000, WITNESS_POLL_MS = 5000;
const BALANCED_MS = 5000; // so long a member counts as reached while others respond at its address

/**
 * @typedef {object} Cluster
 * @property {import('./api.js').Failure | null} homeFailure Of the last request there, if raftd did not respond.
 * @property {import('./api.js').Failure | null} rejection Of the credentials. It ends the session.
 * @property {Status | null} joining The status at HOME, while that server has not joined a cluster.
 * @property {boolean} isDirect HOME is a member's own address. Seen from any other, such as a
 *   tunnel's, those of the members may belong to other servers, which must not get the token.
 * @property {Overview | null} newest
 * @property {Witness | null} witness Only while this browser does not reach the leader.
 */
/** @type {Cluster} */
export const cluster = {homeFailure: null, rejection: null, joining: null, isDirect: false, newest: null,
  witness: null};

/** @type {Map<number, Member>} */
const byId = new Map();
/** @type {Set<string>} The addresses that are being asked. */
const busy = new Set();
/** @type {Set<string>} The addresses that have rejected a timed token, and accepted none since. */
const rejecting = new Set();
/** @type {Map<string, import('./api.js').Failure>} By address: raftd's error, such as a rate limit. */
const refusals = new Map();
const events = new EventTarget();

export const members = () => [...byId.values()].sort((a, b) => a.name.localeCompare(b.name, 'en', {numeric: true}));
/** @param {Member} m @returns {m is Reached} */
export const isReached = m => m.reachedAt !== undefined;
/** @param {Member} m Its response to the last poll, if that was an error of its own. */
const refusalOf = m => refusals.get(isHome(m.url) ? HOME : m.url);
/** @param {Member} m With its state or with an error. */
export const responds = m => isReached(m) || refusalOf(m) !== undefined;
export const voters = () => members().filter(m => m.listed.voter);
export const majority = () => Math.floor(voters().length / 2) + 1;

/** @returns {{names: string[], message: string} | undefined} Who refuses to report its state, and why. */
export function refusal() {
  const refusing = members().filter(refusalOf), failure = refusals.get(HOME) ?? refusing.map(refusalOf)[0];
  const names = refusing.length > 0 ? refusing.map(m => m.name) : [location.host];
  return failure && {names, message: failure.message};
}

/** @returns {Member | undefined} The one that leads in the latest term, by the word of any member. */
export function leader() {
  const statuses = members().filter(isReached).map(m => m.status);
  const term = Math.max(...statuses.map(s => s.term));
  const named = byId.get(statuses.find(s => s.term === term && s.leader_id)?.leader_id ?? 0);
  const hasResigned = named && isReached(named) && named.status.term === term && named.status.role !== 'leader';
  return hasResigned ? undefined : named;
}

/** @returns {Overview | undefined} Only the leader's own has the state of every member. */
export function leadersOverview() {
  const m = leader();
  return m && isReached(m) && m.overview?.leader_id === m.id ? m.overview : undefined;
}

/** The server for reads: HOME, unless another member is better off. */
export function reader() {
  const reached = members().filter(isReached), ready = reached.filter(m => m.status.ready);
  const urls = (ready.length > 0 ? ready : reached).map(m => m.reachedAt);
  return urls.length === 0 || urls.includes(HOME) ? HOME : urls[0];
}

/**
 * The address for a read of keys or of the history. Without a leader that is stale.
 * @type {(path: string, parameters: import('./route.js').Query) => string}
 */
export const readUrl = (path, parameters) =>
  reader() + path + query({...parameters, stale: cluster.newest && !leader() ? '1' : undefined});

/** @type {(listener: () => void, signal?: AbortSignal) => void} Calls it at once, and after each response. */
export function onMembers(listener, signal) {
  events.addEventListener('change', listener, {signal});
  listener();
}

// ---- asking ----

/** @param {string} url */
const withLocalhost = url => url.replace(/\/\/127\.0\.0\.1(?=[:/])/, '//localhost');
/** @param {string} url */
const isHome = url => withLocalhost(url) === withLocalhost(HOME);

/** @param {Listed} listed */
function urlOf(listed) {
  // A follower may not know yet that another speaks TLS, and the token must not travel without it.
  const scheme = listed.tls || location.protocol === 'https:' ? 'https' : 'http';
  try {
    return new URL(`${scheme}://${listed.client}`).href;
  } catch {
    return '';
  }
}

/** @param {Overview} overview Its list of members counts, unless another is further on. */
function adopt(overview) {
  const {newest} = cluster;
  if (newest && (overview.term - newest.term || overview.commit - newest.commit) < 0) return;
  cluster.newest = overview;
  for (const id of byId.keys()) if (!overview.members.some(listed => listed.id === id)) byId.delete(id);
  for (const listed of overview.members) {
    const {id, name} = listed;
    byId.set(id, Object.assign(byId.get(id) ?? {}, {id, name, listed, url: urlOf(listed)}));
  }
  if (members().some(m => isHome(m.url))) cluster.isDirect = true;
}

/** @type {(url: string, before?: number) => void} Of the members last seen there before that time. */
function forgetReach(url, before = Infinity) {
  for (const m of members().filter(isReached))
    if (m.reachedAt === url && m.seen < before) Object.assign(m, {reachedAt: undefined});
}

/** @type {(url: string, status: Status, overview: Overview, sender: string | null) => void} */
function takeAnswers(url, status, overview, sender) {
  if (cluster.newest && overview.cluster !== cluster.newest.cluster) {
    if (url === HOME && overview.members.length > 0) location.reload();
    forgetReach(url);
    return;
  }
  if (overview.members.length > 0) adopt(overview);
  // Through a load balancer the two answers may come from two members.
  for (const m of members()) {
    if (m.name === (sender ?? status.name)) m.overview = overview;
    if (m.id !== status.id) continue;
    if (!isReached(m)) m.reachedSince = Date.now();
    Object.assign(m, {status, seen: Date.now(), reachedAt: url});
  }
  forgetReach(url, Date.now() - BALANCED_MS);
}

/**
 * A timed token expires at each member separately, for example when that member restarts. A member
 * that also rejects the next token has another problem, and must not keep the user from signing in.
 * @type {(url: string, failure: import('./api.js').Failure) => void}
 */
function takeRejection(url, failure) {
  if (url === HOME || (hasTimedToken() && !rejecting.has(url))) cluster.rejection = failure;
  if (hasTimedToken()) rejecting.add(url);
}

/** @param {string} url */
async function poll(url) {
  let failure = null, joining = null;
  busy.add(url);
  try {
    const status = await askJson(url + 'status', {timeoutMs: TIMEOUT_MS});
    const overview = await ask(url + 'cluster', {timeoutMs: TIMEOUT_MS});
    takeAnswers(url, status, parse(overview.text), overview.member);
    if (status.role === 'joining') joining = status;
    rejecting.delete(url);
  } catch (error) {
    failure = asFailure(error);
    forgetReach(url);
    if (failure.status === UNAUTHORIZED) takeRejection(url, failure);
  }
  if (failure?.fields.error) refusals.set(url, failure);
  else refusals.delete(url);
  if (url === HOME) Object.assign(cluster, {homeFailure: refusals.has(url) ? null : failure, joining});
  events.dispatchEvent(new Event('change'));
  if (failure) await sleep(RETRY_MS);
  busy.delete(url);
}

/** @param {AbortSignal} signal */
async function askWitness(signal) {
  for (await pause(POLL_MS); !signal.aborted; await pause(WITNESS_POLL_MS)) {
    const isNeeded = user.admin && !leadersOverview();
    const witness = isNeeded ? await askJson(HOME + 'activity', {signal}).catch(() => null) : null;
    Object.assign(cluster, {witness});
  }
}

/** @param {AbortSignal} signal */
async function keepPolling(signal) {
  for (; !signal.aborted; await pause(POLL_MS)) {
    const others = cluster.isDirect ? members().map(m => m.url).filter(url => url && !isHome(url)) : [];
    for (const url of [HOME, ...others]) if (!busy.has(url)) poll(url);
  }
}

/** @param {AbortSignal} signal It returns when HOME has been asked once, and goes on until the signal. */
export async function followMembers(signal) {
  cluster.rejection = null;
  refusals.clear();
  await poll(HOME);
  keepPolling(signal);
  askWitness(signal);
}
