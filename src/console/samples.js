// Combines the members' /samples into figures for the cluster, and reads two gauges from /metrics.
import {ask} from './api.js';
import {isReached, members} from './members.js';
import {followRecent} from './recent.js';

/**
 * @typedef {'reads' | 'writes' | 'write_us' | 'entries' | 'syncs' | 'sync_us'} Counter
 * @typedef {Record<Counter | 'uptime_ms' | 'store_used', number> & {lag?: number}} Sample An element of /samples.
 * @typedef {{begin: number, end: number, before: Sample, after: Sample}} Interval By this browser's clock.
 */
/**
 * @typedef {object} Point A figure is NaN if it was not measured.
 * @property {number} time
 * @property {number} entriesPerSecond
 * @property {number} readsPerSecond
 * @property {number} writeMs
 * @property {number} flushMs
 * @property {number} storeBytes
 * @property {number} lag
 */

const STEP_MS = 10000, KEPT_MS = 3600000; // as on the members
const GAP_MS = 3 * STEP_MS; // a longer interval means that the member was paused
const CURRENT_MS = 6000; // so long a member's last interval stands for the present
const GAUGES_MS = 20000; // /metrics has some 150 KB

/** @type {Map<string, Interval[]>} By member name, oldest first. */
const series = new Map();

/** @param {import('./recent.js').Report} report */
function take({name, startedAt, body}) {
  /** @type {Sample[]} */
  const samples = body.samples;
  // The last sample is from this moment, and may follow its predecessor too closely for a rate.
  if (samples.length > 2 && body.uptime_ms - samples[samples.length - 2].uptime_ms < STEP_MS / 2) samples.splice(-2, 1);
  const fresh = samples.slice(1).map((after, i) =>
    ({begin: startedAt + samples[i].uptime_ms, end: startedAt + after.uptime_ms, before: samples[i], after}));
  const beforeRestart = series.get(name)?.filter(({end}) => end < startedAt && end > Date.now() - KEPT_MS) ?? [];
  series.set(name, [...beforeRestart, ...fresh.filter(({begin, end}) => begin < end && end - begin < GAP_MS)]);
}

/** @type {(changed: () => void, signal: AbortSignal) => () => string[]} See followRecent. */
export const followSamples = (changed, signal) => followRecent('samples', report => {
  take(report);
  changed();
}, signal);

/** @type {(interval: Interval, name: Counter) => number} */
const rate = ({begin, end, before, after}, name) => 1000 * (after[name] - before[name]) / (end - begin);

/** @type {(time: number, intervals: Interval[]) => Point} At most one interval of each member. */
function pointOf(time, intervals) {
  /** @param {Counter} name */
  const total = name => intervals.reduce((sum, interval) => sum + rate(interval, name), 0);
  // A member that catches up writes old entries. Without the leader, trust the longest uptime.
  const source = intervals.find(({after}) => after.lag !== undefined) ??
    intervals.sort((a, b) => a.end - a.after.uptime_ms - (b.end - b.after.uptime_ms))[0];
  return {
    time,
    entriesPerSecond: source ? rate(source, 'entries') : NaN,
    readsPerSecond: source ? total('reads') : NaN,
    writeMs: total('write_us') / total('writes') / 1000,
    flushMs: total('sync_us') / total('syncs') / 1000,
    storeBytes: source?.after.store_used ?? NaN,
    lag: source?.after.lag ?? NaN,
  };
}

/** @type {(from: number, now: number) => Point[]} One for each step, and one for the present. */
export function points(from, now) {
  const all = [...series.values()], times = [];
  /** @type {(intervals: Interval[], time: number) => Interval | undefined} */
  const covering = (intervals, time) => intervals.find(({begin, end}, i) =>
    begin < time && (time <= end || i === intervals.length - 1 && now - end < CURRENT_MS));
  for (let time = Math.ceil(from / STEP_MS) * STEP_MS; time < now; time += STEP_MS) times.push(time);
  return [...times, now].map(time => pointOf(time, all.flatMap(intervals => covering(intervals, time) ?? [])));
}

// ---- gauges ----

/** @type {Map<string, {diskFreeBytes: number, certificateEndS: number}>} By member name. NaN: none. */
export const gauges = new Map();
/** @type {Map<string, number>} By address. */
const askedAt = new Map();

/** @param {string} url */
async function readGauges(url) {
  askedAt.set(url, Date.now());
  const response = await ask(url + 'metrics').catch(() => null);
  if (!response?.member) return;
  /** @param {string} name */
  const value = name => Number(response.text.match(new RegExp(`^${name} (.*)`, 'm'))?.[1]);
  gauges.set(response.member, {diskFreeBytes: value('raftd_disk_free_bytes'),
    certificateEndS: value('raftd_tls_certificate_expiry_timestamp_seconds')});
}

export function refreshGauges() {
  for (const {reachedAt} of members().filter(isReached))
    if (Date.now() - (askedAt.get(reachedAt) ?? 0) > GAUGES_MS) readGauges(reachedAt);
}
