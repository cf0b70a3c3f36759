// The facts about a key besides its value: the user who last changed it, and its expiry.
import {HOME, LINES, ask, askJson, asFailure, parseLines} from './api.js';
import {encode} from './bytes.js';
import {readUrl} from './members.js';
import {age, count, moment} from './words.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./writes.js').Pair} Pair
 */

/** @param {Bytes} key A browser would resolve its slashes and dots. */
export const keyInPath = key => encode(key).replace(/\//g, '%2F');

/** @param {number | undefined} seconds */
const ttlText = seconds => seconds ? count(seconds, 'second') : 'none';

/** @type {(before: number | undefined, after: number | undefined) => string} Empty: the TTL is the same. */
export const ttlChange = (before, after) =>
  ttlText(before) === ttlText(after) ? '' : `TTL: ${ttlText(before)} → ${ttlText(after)}`;

/**
 * The write of the pair or, for a key that does not exist, its deletion. Empty: the history does not
 * have it.
 * @type {(pair: Pair, signal?: AbortSignal) => Promise<string>}
 */
export async function lastChangeOf({key, etag}, signal) {
  const url = etag === 0 ? readUrl(`history/${keyInPath(key)}`, {limit: '1', summary: '1'}) :
    readUrl('history/', {prefix: key, revision: String(etag), summary: '1'});
  const [line] = await ask(url, {signal, accept: LINES}).then(response => parseLines(response.text), () => []);
  if (!line?.time) return '';
  return `${moment(new Date(line.time))}, by ${line.expired ? 'expiry' : line.user ?? line.client}`;
}

/** @type {(key: Bytes, signal: AbortSignal) => Promise<string>} Only the leader knows it. */
export async function timeLeftOf(key, signal) {
  try {
    const {left_ms: ms} = await askJson(`${HOME}ttl/${keyInPath(key)}`, {signal, needsLeader: true});
    return typeof ms === 'number' ? age(ms) : 'unknown';
  } catch (error) {
    asFailure(error);
    return 'unknown';
  }
}
