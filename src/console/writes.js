// The reads of one key, and all writes. Each write has a condition, so none replaces what its user
// has not seen.
import {HOME, LINES, NOT_LEADER, ask, askJson, asFailure, parseLines} from './api.js';
import {decode, encode, valueOf} from './bytes.js';
import {isReached, leader, readUrl} from './members.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {object} Pair
 * @property {Bytes} key
 * @property {Bytes} value
 * @property {number} etag 0: there is no such key.
 * @property {number} [ttl] In seconds.
 * @property {number} [leaseTtl] Only a key with a lease has one.
 */

const CONDITION_FAILED = 412;

/**
 * @param {Bytes} key
 * @param {AbortSignal} [signal]
 * @returns {Promise<Pair>}
 */
export async function readPair(key, signal) {
  // Unlike /db/KEY, a listing has the time to live, and can name the keys "." and "..".
  const response = await ask(readUrl('db/', {prefix: key, limit: '1'}), {signal, accept: LINES});
  const [line] = parseLines(response.text);
  if (!line || decode(line.key) !== key) return {key, value: '', etag: 0};
  return {key, value: valueOf(line), etag: line.etag, ttl: line.ttl, leaseTtl: line.lease_ttl};
}

/**
 * A POST of the HTTP API. This page's member forwards it if the browser does not reach the leader.
 * @type {(path: string, body?: string) => Promise<any>}
 */
export async function postToLeader(path, body = '') {
  const head = leader();
  try {
    if (head && isReached(head)) return await askJson(head.reachedAt + path, {body});
  } catch (error) {
    if (asFailure(error).status !== NOT_LEADER) throw error;
  }
  return askJson(HOME + path, {body});
}

/** @type {(method: string, request: object) => Promise<any>} */
const callEtcd = (method, request) => askJson(`${HOME}v3/kv/${method}`, {body: JSON.stringify(request)});

/** @type {(compare: object, step: object) => Promise<boolean>} */
const doIf = async (compare, step) => Boolean((await callEtcd('txn', {compare: [compare], success: [step]})).succeeded);

/** @param {Pair} pair */
const isUnchanged = ({key, etag}) => ({key: btoa(key), target: 'MOD', result: 'EQUAL', mod_revision: String(etag)});

/** @type {(old: Pair, value: Bytes, ttl: number) => Promise<boolean>} */
async function writeWithTtl({key, etag}, value, ttl) {
  try {
    await postToLeader('txn', JSON.stringify({key: encode(key), etag, value_base64: btoa(value), ttl}));
    return true;
  } catch (error) {
    if (asFailure(error).status === CONDITION_FAILED) return false;
    throw error;
  }
}

// The next three return false if the keys have changed, and so were left alone.

/** @type {(old: Pair, value: Bytes, ttl?: number) => Promise<boolean>} Without `ttl` a key keeps its lease. */
export function writeKey(old, value, ttl) {
  if (ttl) return writeWithTtl(old, value, ttl);
  const put = {key: btoa(old.key), value: btoa(value), ignore_lease: Boolean(old.leaseTtl)};
  return doIf(isUnchanged(old), {request_put: put});
}

/** @type {(old: Pair) => Promise<boolean>} */
export const deleteKey = old => doIf(isUnchanged(old), {request_delete_range: {key: btoa(old.key)}});

/** @type {(folder: Bytes, seen: number) => Promise<boolean>} `seen` is from countFolder. */
export const deleteFolder = (folder, seen) => doIf(
  {...rangeOf(folder), target: 'MOD', result: 'LESS', mod_revision: String(seen + 1)},
  {request_delete_range: rangeOf(folder)});

/** @type {(folder: Bytes, named: number) => Promise<{total: number, first: Bytes[], seen: number}>} */
export async function countFolder(folder, named) {
  const response = await callEtcd('range', {...rangeOf(folder), keys_only: true, limit: named});
  /** @type {{key: string}[]} */
  const pairs = response.kvs ?? [];
  return {total: Number(response.count ?? 0), first: pairs.map(p => atob(p.key)),
    seen: Number(response.header.revision)};
}

/** @param {Bytes} folder It ends with a slash, and "0" is the byte after that. */
function rangeOf(folder) {
  return {key: btoa(folder), range_end: btoa(folder.slice(0, -1) + '0')};
}
