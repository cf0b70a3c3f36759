// Reads /metrics at the members that this browser reaches, and keeps the last minutes for graphs.
import {ask, pause} from './api.js';
import {isReached, leadersOverview, members} from './members.js';

/**
 * @typedef {object} Reading The figures of one member. Those down to flushSeconds only grow.
 * @property {number} time
 * @property {number} commit
 * @property {number} reads
 * @property {number} writes
 * @property {number} writeSeconds
 * @property {number} flushes
 * @property {number} flushSeconds
 * @property {number} storeBytes
 * @property {number} [diskFreeBytes]
 * @property {Date} [certificateEnd]
 */
/**
 * @typedef {object} Sample A figure is NaN if nothing has happened that it could measure.
 * @property {number} time
 * @property {number} entriesPerSecond
 * @property {number} readsPerSecond
 * @property {number} writeMs
 * @property {number} flushMs
 * @property {number} storeBytes
 * @property {number} lag
 */

// The answer has some 150 KB, so it is fetched less often while no graph is shown.
const SAMPLE_MS = 2000;
export const UNSEEN_SAMPLE_MS = 20000, KEPT_MS = 5 * 60000;
const TIMEOUT_MS = 4000;

/** @type {Sample[]} The oldest is first. */
export const samples = [];
/** @type {Map<number, Reading>} The last of each member, by its id. */
export const readings = new Map();

let areSeen = false;

/** @param {AbortSignal} signal The graphs are shown until then. */
export function showSamples(signal) {
  areSeen = true;
  signal.addEventListener('abort', () => {
    areSeen = false;
  });
}

/** @type {(numbers: number[]) => number} */
const sum = numbers => numbers.reduce((a, b) => a + b, 0);

/** @type {(text: string) => Reading} */
function readingOf(text) {
  const lines = text.split('\n').filter(line => !line.startsWith('#') && !line.includes('_bucket{'));
  /** @type {(pattern: RegExp) => number[]} */
  const values = pattern => lines.filter(line => pattern.test(line)).map(line => Number(line.split(' ').pop()));
  /** @type {(name: string) => number} */
  const value = name => values(new RegExp(`^${name} `))[0];
  /** @type {(kind: 'read' | 'write', part: 'sum' | 'count') => number} Of both APIs. */
  const ofCalls = (kind, part) => sum(values(new RegExp(`^raftd_call_duration_seconds_${part}{.*kind="${kind}"`)));
  const certificateEnd = value('raftd_tls_certificate_expiry_timestamp_seconds');
  return {
    time: Date.now(),
    commit: value('raftd_commit_index'),
    reads: ofCalls('read', 'count'),
    writes: ofCalls('write', 'count'),
    writeSeconds: ofCalls('write', 'sum'),
    flushes: value('raftd_log_sync_duration_seconds_count'),
    flushSeconds: value('raftd_log_sync_duration_seconds_sum'),
    storeBytes: value('raftd_store_used_bytes'),
    diskFreeBytes: value('raftd_disk_free_bytes'),
    certificateEnd: certificateEnd ? new Date(certificateEnd * 1000) : undefined,
  };
}

/** @param {[before: Reading, after: Reading][]} pairs One for each member. */
function addSample(pairs) {
  /** @typedef {'commit' | 'reads' | 'writes' | 'writeSeconds' | 'flushes' | 'flushSeconds'} Counter */
  /** @param {Counter} name A restart sets a counter back. */
  const gains = name => pairs.map(([before, after]) => Math.max(0, after[name] - before[name]));
  /** @param {Counter} name */
  const rates = name => gains(name).map((gain, i) => gain * 1000 / (pairs[i][1].time - pairs[i][0].time));
  const commits = pairs.map(([before]) => before.commit); // a member that catches up gains more
  const lags = leadersOverview()?.members.filter(m => m.active && m.match).map(m => m.lag ?? 0);
  samples.push({
    time: Date.now(),
    entriesPerSecond: rates('commit')[commits.indexOf(Math.max(...commits))],
    readsPerSecond: sum(rates('reads')),
    writeMs: 1000 * sum(gains('writeSeconds')) / sum(gains('writes')),
    flushMs: 1000 * sum(gains('flushSeconds')) / sum(gains('flushes')),
    storeBytes: Math.max(...pairs.map(([, after]) => after.storeBytes)),
    lag: lags ? Math.max(0, ...lags) : NaN,
  });
  while (samples[0].time < Date.now() - KEPT_MS) samples.shift();
}

/** @type {(url: string, signal: AbortSignal) => Promise<[Reading, Reading][]>} One pair, or none. */
async function read(url, signal) {
  const answer = await ask(url + 'metrics', {signal, timeoutMs: TIMEOUT_MS}).catch(() => null);
  const sender = members().find(m => m.name === answer?.member);
  if (!answer || !sender) return [];
  const before = readings.get(sender.id), after = readingOf(answer.text);
  readings.set(sender.id, after);
  return before ? [[before, after]] : [];
}

/** @param {AbortSignal} signal */
export async function takeSamples(signal) {
  for (let last = 0; !signal.aborted; await pause(SAMPLE_MS)) {
    if (!areSeen && Date.now() - last < UNSEEN_SAMPLE_MS) continue;
    last = Date.now();
    const urls = new Set(members().filter(isReached).map(m => m.reachedAt));
    const pairs = (await Promise.all([...urls].map(url => read(url, signal)))).flat();
    if (pairs.length > 0) addSample(pairs);
  }
}
