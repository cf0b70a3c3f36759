// A client for raftd, for Node.js 18 or later. See raftd-recipes(7).
// It does not use fetch, which cannot tell whether a failed request was sent.
// @ts-ignore: tsc may lack the type declarations of Node.js
import {Buffer} from 'node:buffer';
// @ts-ignore
import {randomUUID} from 'node:crypto';
// @ts-ignore
import * as http from 'node:http';
// @ts-ignore
import * as https from 'node:https';

const CONNECT_MS = 3000;
const REQUEST_MS = 9000; // a member responds within 5 seconds, or 7 if it forwards the request
const SILENCE_MS = 15000; // an idle watch receives a line every 10 seconds
const MARKER_SECONDS = 600; // how long the marker of an interrupted increment remains

/** A temporary failure: one of the next two. */
export class Unavailable extends Error {}
/** The request has changed nothing, and can be retried. */
export class NotApplied extends Unavailable {}
/** The write may have been applied, or may be applied later. */
export class UnknownOutcome extends Unavailable {}
/** Retrying will not help, for example because the token is invalid. */
export class Rejected extends Error {}
/** A key does not have the expected ETag. Nothing was changed. */
export class Conflict extends Error {}
/** The lock was not acquired in time. */
export class LockTimeout extends Error {}
for (const Kind of [NotApplied, UnknownOutcome, Rejected, Conflict, LockTimeout]) Kind.prototype.name = Kind.name;

export class Entry {
  /** @param {string} key @param {Uint8Array} value @param {number} etag the revision of the last change */
  constructor(key, value, etag) {
    this.key = key;
    this.value = value;
    this.etag = etag;
  }

  /** @returns {string} */
  get text() {
    return Buffer.from(this.value).toString();
  }
}

/**
 * One key in a transaction. With neither `value` nor `delete`, it is only a condition.
 * @typedef {object} Step
 * @property {string} key
 * @property {string | Uint8Array} [value]
 * @property {number} [etag] the key must have this ETag; 0: it must not exist
 * @property {number} [ttl] in seconds
 * @property {boolean} [delete]
 */

/**
 * @typedef {{headers?: Record<string, string>, body?: string, timeoutMs?: number}} Options
 * @typedef {object} Update
 * @property {number} revision
 * @property {boolean} reset `changes` contains all keys: discard any others
 * @property {Map<string, Uint8Array | null>} changes null: deleted
 */

/** @param {number} ms */
const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/** @param {unknown} error */
async function backOff(error) {
  if (!(error instanceof Unavailable)) throw error;
  console.warn(`raftd: ${error.message}; retrying`);
  await sleep(100 + 400 * Math.random());
}

// ---- HTTP ----

/**
 * Resolves to an http.IncomingMessage. Each request has a new connection, because a write that
 * fails on a reused one has an unknown outcome.
 * @param {string} origin @param {string} method @param {string} path @param {Options} options
 * @returns {Promise<any>}
 */
function send(origin, method, path, {headers, body, timeoutMs = REQUEST_MS}) {
  return new Promise((resolve, reject) => {
    const hasTls = origin.startsWith('https:');
    const request = (hasTls ? https : http).request(origin, {method, path, headers, agent: false});
    const timeOut = () => request.destroy(new Error('timed out'));
    const connecting = setTimeout(timeOut, Math.min(timeoutMs, CONNECT_MS));
    let isSent = false;
    request.on('socket', (/** @type {any} */ socket) => socket.once(hasTls ? 'secureConnect' : 'connect', () => {
      clearTimeout(connecting);
      isSent = true;
      request.setTimeout(timeoutMs, timeOut).end(body);
    }));
    request.on('response', resolve).on('error', (/** @type {any} */ error) => {
      clearTimeout(connecting);
      reject(isSent ? error : new NotApplied(error.message || error.code));
    });
  });
}

/** @param {any} response */
async function readAll(response) {
  const pieces = [];
  for await (const piece of response) pieces.push(piece);
  return Buffer.concat(pieces);
}

/** @param {any} response */
async function checkStatus(response) {
  const status = response.statusCode;
  if (status < 300 || [304, 404, 410, 412].includes(status)) return response;
  const message = `${status} ${await readAll(response)}`.trim();
  if ([408, 429, 503].includes(status)) throw new NotApplied(message);
  throw [500, 502, 504].includes(status) ? new UnknownOutcome(message) : new Rejected(message);
}

// ---- encoding ----

/**
 * Yields complete lines only.
 * @param {AsyncIterable<string> | Iterable<string>} pieces
 */
async function* jsonLines(pieces) {
  let rest = '';
  for await (const piece of pieces) {
    const lines = (rest + piece).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}

/** @param {{status: number, body: string}} got */
function bodyOf(got) {
  if (got.status !== 200) throw new Rejected(`${got.status}: this is not the client port of raftd`);
  return got.body;
}

/** @param {{etag: string}} got */
const revisionOf = got => Number(got.etag.replace(/\D/g, ''));

/** @param {string} key */
function encodeKey(key) {
  if (typeof key !== 'string' || key === '') throw new TypeError('a key must be a non-empty string');
  return encodeURIComponent(key);
}

/** @param {Step[]} steps */
const linesOf = steps => steps.map(({key, value, ...others}) => JSON.stringify({
  ...others, key: encodeKey(key), value_base64: value === undefined ? value : Buffer.from(value).toString('base64'),
})).join('\n');

/**
 * Unlike decodeURIComponent, it accepts invalid UTF-8.
 * @param {{key: string}} line
 */
function keyOf(line) {
  return new URLSearchParams(`key=${line.key}`).get('key') ?? '';
}

/** @param {Record<string, string>} line */
function valueOf(line) {
  if (line.value !== undefined) return new TextEncoder().encode(line.value);
  return new Uint8Array(Buffer.from(line.value_base64, 'base64'));
}

export class Client {
  /**
   * A call retries for `timeout` seconds, but only if that is safe.
   * @param {string[]} members @param {string} [token] @param {{timeout?: number}} options
   */
  constructor(members, token, {timeout = 30} = {}) {
    if (members.length === 0 || !members.every(url => /^https?:\/\//i.test(url)))
      throw new TypeError('members must be URLs such as https://alpha:4001');
    this.members = members.map(url => new URL(url).origin);
    /** @type {Record<string, string>} */
    this.headers = token ? {Authorization: `Bearer ${token.trim()}`} : {};
    this.timeout = timeout;
    /** @private where the last redirect has led */
    this.leader = '';
    /** @private a leader for which the followers must forward */
    this.unreachable = '';
  }

  // ---- keys ----

  /** @param {string} key */
  async get(key) {
    const got = await this.retry('GET', `/db/${encodeKey(key)}`, {});
    return got.status === 404 ? null : new Entry(key, got.bytes, revisionOf(got));
  }

  /**
   * Returns a consistent snapshot, sorted by key.
   * @param {string} prefix @param {{after?: string, limit?: number}} options
   */
  async list(prefix = '', {after = '', limit} = {}) {
    const query = new URLSearchParams({prefix, after}), entries = [];
    if (limit !== undefined) query.set('limit', String(limit));
    const got = await this.retry('GET', `/db/?${query}`, {headers: {Accept: 'application/x-ndjson'}});
    for await (const line of jsonLines([bodyOf(got)])) entries.push(new Entry(keyOf(line), valueOf(line), line.etag));
    return entries;
  }

  /**
   * Returns the new ETag. See Step for the options.
   * @param {string} key @param {string | Uint8Array} value @param {{etag?: number, ttl?: number}} options
   */
  async put(key, value, options = {}) {
    return this.transaction([{...options, key, value: Buffer.from(value)}]);
  }

  /**
   * Returns whether the key existed.
   * @param {string} key @param {{etag?: number}} options
   */
  async delete(key, {etag} = {}) {
    const headers = etag === undefined ? undefined : {'If-Match': `"${etag}"`};
    return (await this.retry('DELETE', `/db/${encodeKey(key)}`, {headers})).status === 204;
  }

  /**
   * Applies all steps and returns the revision, or throws Conflict.
   * @param {Step[]} steps @returns {Promise<number>}
   */
  async transaction(steps) {
    return JSON.parse(bodyOf(await this.retry('POST', '/txn', {body: linesOf(steps)}))).revision;
  }

  /**
   * Adds to a decimal counter exactly once, and returns its new value. A missing key is 0.
   * @param {string} key
   */
  async increment(key, by = 1) {
    const deadline = performance.now() + 1000 * this.timeout, marker = `${key}.pending-${randomUUID()}`;
    for (;;) {
      const {text, etag} = await this.get(key) ?? {text: '0', etag: 0};
      const next = /^\s*[-+]?\d+\s*$/.test(text) ? Number(BigInt(text) + BigInt(by)) : NaN;
      if (!Number.isSafeInteger(next)) throw new RangeError(`${key} is not an integer that fits in a number`);
      if (await this.swap({key, value: String(next), etag}, marker)) {
        await this.retry('DELETE', `/db/${encodeKey(marker)}`, {}, Unavailable).catch(() => {}); // it also expires
        return next;
      }
      if (performance.now() >= deadline) throw new NotApplied(`other clients keep changing ${key}`);
      await sleep(50 * Math.random());
    }
  }

  /**
   * Returns whether the conditional step was applied. The marker tells if a response is lost.
   * @private @param {Step} step @param {string} marker
   */
  async swap(step, marker) {
    const steps = [step, {key: marker, value: '', etag: 0, ttl: MARKER_SECONDS}];
    const expiry = performance.now() + 1000 * MARKER_SECONDS;
    try {
      await this.transaction(steps);
      return true;
    } catch (error) {
      if (error instanceof Conflict) return false;
      if (!(error instanceof UnknownOutcome)) throw error;
      await backOff(error);
    }
    try {
      // Once a repetition has a response, the first attempt can no longer be applied.
      await this.retry('POST', '/txn', {body: linesOf(steps)}, Unavailable).catch(error => {
        if (!(error instanceof Conflict)) throw error;
      });
      const isApplied = await this.get(marker) !== null;
      if (performance.now() < expiry) return isApplied;
    } catch (error) {
      throw new UnknownOutcome(String(error));
    }
    throw new UnknownOutcome(`${marker} may have expired`);
  }

  // ---- requests ----

  /** @private @param {string} method @param {string} path @param {Options} options */
  async retry(method, path, options, retried = NotApplied) {
    const deadline = performance.now() + 1000 * this.timeout;
    for (;;) {
      try {
        const got = await this.request(method, path, options);
        if (got.status === 412) throw new Conflict('a key does not have the expected ETag');
        return got;
      } catch (error) {
        if (!(error instanceof retried) || performance.now() >= deadline) throw error;
        await backOff(error);
      }
    }
  }

  /**
   * A write that is forwarded to a dead leader would have an unknown outcome.
   * @private @param {Options} options @returns {Promise<boolean>}
   */
  async hasLeader({timeoutMs}) {
    return (await this.request('GET', '/readyz/linearizable_read', {timeoutMs})).status === 200;
  }

  /** @private @param {string} member @param {string} method @param {string} path @param {Options} options */
  async open(member, method, path, options) {
    const headers = {...this.headers, ...options.headers};
    let origin = method === 'GET' ? member : this.leader || member;
    for (let i = 0; i < 5; i++) {
      let got;
      try {
        got = await send(origin, method, path, {...options, headers});
      } catch (error) {
        if (!(error instanceof NotApplied) || origin === member || !await this.hasLeader(options)) throw error;
        this.leader = '';
        this.unreachable = origin;
        origin = member;
        continue;
      }
      if (got.statusCode !== 307 && got.headers['raftd-cause'] !== 'loopback_leader') return checkStatus(got);
      got.destroy();
      const leader = new URL(got.headers.location ?? origin).origin;
      if (leader === origin || leader === this.unreachable) headers['Raftd-Forward'] = '1';
      else if (origin.startsWith('http:') || leader.startsWith('https:')) this.leader = origin = leader;
      else throw new NotApplied('the leader does not use TLS');
    }
    throw new NotApplied('too many redirects');
  }

  /**
   * Returns the error to report.
   * @private @param {string} member @param {string} method @param {any} error
   */
  failOver(member, method, error) {
    if (error instanceof Rejected) return error;
    this.members = [...this.members.filter(other => other !== member), member];
    this.leader = '';
    const Kind = method === 'GET' || error instanceof NotApplied ? NotApplied : UnknownOutcome;
    return new Kind(`${member}: ${error.message}`);
  }

  /**
   * Makes one attempt. After Unavailable, the next request goes to another member.
   * @param {string} method @param {string} path @param {Options} options
   * @returns {Promise<{status: number, etag: string, body: string, bytes: Uint8Array}>}
   */
  async request(method, path, options = {}) {
    const [member] = this.members, verb = method.toUpperCase();
    try {
      const got = await this.open(member, verb, path.replace(/[^!-~]+/g, encodeURIComponent), options);
      const bytes = await readAll(got);
      return {status: got.statusCode, etag: got.headers.etag ?? '"0"', body: bytes.toString(), bytes};
    } catch (error) {
      throw this.failOver(member, verb, error);
    }
  }

  /**
   * Yields all keys, unless `since` is given, and then each revision exactly once.
   * @param {string} prefix @param {number | null} since @returns {AsyncGenerator<Update>}
   */
  async* watch(prefix, since = null) {
    for (;;) {
      const [member] = this.members;
      const path = `/db/?watch&prefix=${encodeURIComponent(prefix)}${since === null ? '' : `&since=${since}`}`;
      let changes = new Map(); // an incomplete revision is sent again
      let got;
      try {
        got = await this.open(member, 'GET', path, {timeoutMs: SILENCE_MS});
        if (got.statusCode === 410) since = null;
        for await (const line of jsonLines(got.statusCode === 200 ? got.setEncoding('utf8') : [])) {
          if ('key' in line) {
            changes.set(keyOf(line), line.deleted ? null : valueOf(line));
          } else if ('gone' in line) {
            since = null;
          } else if ('revision' in line) {
            if (changes.size > 0 || since === null) yield {revision: line.revision, reset: since === null, changes};
            since = line.revision;
            changes = new Map();
          }
        }
        throw new Error(`the watch ended (status ${got.statusCode})`);
      } catch (error) {
        await backOff(this.failOver(member, 'GET', error));
      } finally {
        got?.destroy();
      }
    }
  }
}

/**
 * Holds the lock while `work` runs, which must check held() before each step. `fence` is the
 * fencing token, which increases with each holder.
 * @template T @param {Client} client @param {string} key @param {number} ttl in seconds
 * @param {(lock: {key: string, fence: number, held: () => boolean}) => Promise<T>} work
 * @param {{timeout?: number}} options the seconds after which it throws LockTimeout
 */
export async function withLock(client, key, ttl, work, {timeout = Infinity} = {}) {
  const until = performance.now() + 1000 * timeout;
  const path = `/db/${encodeKey(key)}`, me = randomUUID(), intervalMs = ttl * 1000 / 6;
  let fence = 0, deadline = 0, done = false, wake = () => {};
  const held = () => performance.now() < deadline;

  async function tryAcquire() {
    // Only the value identifies the holder: after a 504, a 412 may be due to our own write.
    await client.request('PUT', `${path}?ttl=${ttl}`, {headers: {'If-None-Match': '*'}, body: me});
    let got = await client.request('GET', path);
    while (got.status !== 404 && got.body !== me) {
      const waitMs = Math.ceil(Math.min(5000, until - performance.now()));
      if (waitMs <= 0) return;
      got = await client.request('GET', `${path}?wait=${waitMs}ms`, {headers: {'If-None-Match': got.etag}});
    }
    if (got.status !== 200) return;
    fence = revisionOf(got);
    await renew();
  }

  /** @param {string} method */
  async function ifMine(method) {
    const got = await client.request(method, path, {headers: {'If-Match': `"${fence}"`}, timeoutMs: intervalMs});
    return got.status === 204;
  }

  async function renew() {
    // The TTL counts from before the request. A tenth of it is left for the work to stop.
    const next = performance.now() + 0.9 * ttl * 1000;
    deadline = await ifMine('PATCH') ? next : 0;
  }

  async function keepAlive() {
    while (held()) {
      try {
        if (done) return await ifMine('DELETE');
        await renew();
        await new Promise(resolve => {
          const timer = setTimeout(resolve, done ? 0 : intervalMs);
          wake = () => resolve(clearTimeout(timer));
        });
      } catch (error) {
        await backOff(error);
      }
    }
  }

  while (!held()) {
    await tryAcquire().catch(backOff);
    if (!held() && performance.now() >= until) throw new LockTimeout(`timed out waiting for ${key}`);
  }
  const renewer = keepAlive().catch(error => console.error(`raftd: ${error.message}`)).finally(() => { deadline = 0; });
  try {
    return await work({key, fence, held});
  } finally {
    done = true;
    wake();
    await renewer;
  }
}
