// Polls /events or /samples on all reachable members, and relates each member's uptime to this
// browser's clock. No member's wall clock is used, so clock skew has no effect.
import {ask, asFailure, parse, pause} from './api.js';
import {isReached, members, onMembers} from './members.js';
import {list} from './words.js';

/**
 * @typedef {object} Report
 * @property {string} name The member that sent it.
 * @property {number} startedAt When that member's uptime was 0, by this browser's clock.
 * @property {any} body
 */

const POLL_MS = 2000, TIMEOUT_MS = 4000;

/** @type {Map<string, {startedAt: number, uptimeMs: number}>} By member name. */
const starts = new Map();

/**
 * The member read its uptime between `sentAt` and now. An earlier estimate is kept while it fits,
 * so the fastest response determines the result until a restart or a change of the browser's clock.
 * @type {(name: string, uptimeMs: number, sentAt: number) => number}
 */
function startOf(name, uptimeMs, sentAt) {
  const latest = Date.now() - uptimeMs, old = starts.get(name);
  const fits = old && old.uptimeMs <= uptimeMs && old.startedAt >= sentAt - uptimeMs;
  const startedAt = fits ? Math.min(old.startedAt, latest) : latest;
  starts.set(name, {startedAt, uptimeMs});
  return startedAt;
}

/**
 * Each address has its own loop, so a member that hangs delays no other.
 * @param {'events' | 'samples'} path
 * @param {(report: Report) => void} take
 * @param {AbortSignal} signal
 * @returns {() => string[]} The reachable members whose last request failed.
 */
export function followRecent(path, take, signal) {
  const followed = new Set(), failing = new Set();

  /** @param {string} url */
  async function poll(url) {
    const sentAt = Date.now(), {text, member} = await ask(url + path, {signal, timeoutMs: TIMEOUT_MS});
    const body = parse(text), name = member ?? new URL(url).host;
    failing.delete(url);
    take({name, body, startedAt: startOf(name, body.uptime_ms, sentAt)});
  }

  /** @param {string} url */
  async function follow(url) {
    followed.add(url);
    for (; !signal.aborted && members().some(m => m.reachedAt === url); await pause(POLL_MS)) {
      if (await poll(url).catch(asFailure)) failing.add(url);
    }
    followed.delete(url);
  }

  onMembers(() => {
    for (const {reachedAt} of members().filter(isReached)) if (!followed.has(reachedAt)) follow(reachedAt);
  }, signal);
  return () => members().filter(m => failing.has(m.reachedAt)).map(m => m.name);
}

/** @param {string[]} names The members whose last request failed. */
export const explainFailure = names => `The request to ${list(names)} failed.`;
