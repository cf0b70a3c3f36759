// A watch and a lock for raftd, for Node.js 18 or later. See raftd-recipes(7).
// @ts-ignore: tsc may lack the type declarations of Node.js
import {randomUUID} from 'node:crypto';

const REQUEST_MS = 7000; // a member responds within 5 seconds
const SILENCE_MS = 15000; // an idle watch receives a line every 10 seconds

/** The request can be retried. A write may or may not have been applied. */
export class Unavailable extends Error {}
/** Retrying will not help, for example because the token is invalid. */
export class Rejected extends Error {}

/**
 * @typedef {{headers?: Record<string, string>, body?: string, timeoutMs?: number}} Options
 * @typedef {object} Update
 * @property {number} revision
 * @property {boolean} reset `changes` contains all keys: discard any others
 * @property {Map<string, Uint8Array | null>} changes null: deleted
 */

/** @param {unknown} error */
async function backOff(error) {
  if (!(error instanceof Unavailable)) throw error;
  console.warn(`raftd: ${error.message}; retrying`);
  await new Promise(resolve => setTimeout(resolve, 100 + 400 * Math.random()));
}

/** @template T @param {number} ms @param {AbortController} link @param {Promise<T>} step */
function within(ms, link, step) {
  const timer = setTimeout(() => link.abort(new Error('timed out')), ms);
  return step.finally(() => clearTimeout(timer));
}

/**
 * Yields complete lines only.
 * @param {ReadableStream} body @param {AbortController} link
 */
async function* jsonLines(body, link) {
  const reader = body.getReader(), decoder = new TextDecoder();
  for (let rest = ''; ;) {
    const {done, value} = await within(SILENCE_MS, link, reader.read());
    if (done) return;
    const lines = (rest + decoder.decode(value, {stream: true})).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}

/**
 * Unlike decodeURIComponent, it accepts invalid UTF-8.
 * @param {{key: string}} line
 */
function keyOf(line) {
  return new URLSearchParams(`key=${line.key}`).get('key');
}

/** @param {Record<string, string>} line */
function valueOf(line) {
  if (line.deleted) return null;
  if (line.value !== undefined) return new TextEncoder().encode(line.value);
  return Uint8Array.from(atob(line.value_base64), c => c.charCodeAt(0));
}

export class Client {
  /** @param {string[]} members @param {string} [token] */
  constructor(members, token) {
    if (members.length === 0 || !members.every(url => /^https?:\/\//i.test(url)))
      throw new TypeError('members must be URLs such as https://alpha:4001');
    this.members = members.map(url => new URL(url).origin);
    /** @type {Record<string, string>} */
    this.headers = token ? {Authorization: `Bearer ${token.trim()}`} : {};
  }

  /**
   * Follows redirects itself, because fetch would drop the token.
   * @private @param {string} method @param {string} url @param {Options} options
   * @param {AbortSignal} signal
   */
  async open(method, url, {headers, body}, signal) {
    for (let i = 0; i < 3; i++) {
      const got = await fetch(url, {method, headers: {...this.headers, ...headers}, body, signal, redirect: 'manual'});
      if (got.ok || [304, 404, 410, 412].includes(got.status)) return got;
      const message = `${got.status} ${(await got.text()).trim()}`;
      if ([408, 429, 502, 503, 504].includes(got.status)) throw new Error(message);
      if (got.status !== 307) throw new Rejected(message);
      const leader = got.headers.get('Location') ?? '';
      if (url.startsWith('https:') && !leader.startsWith('https:')) throw new Error('the leader does not use TLS');
      url = leader;
    }
    throw new Error('too many redirects');
  }

  /**
   * Returns the error to report.
   * @private @param {string} member @param {any} error
   */
  failOver(member, error) {
    if (error instanceof Rejected) return error;
    this.members = [...this.members.filter(other => other !== member), member];
    return new Unavailable(`${member}: ${error.cause?.message || error.message}`);
  }

  /**
   * Makes one attempt. After Unavailable, the next request goes to another member.
   * @param {string} method @param {string} path @param {Options} options
   */
  async request(method, path, options = {}) {
    const [member] = this.members, link = new AbortController(), ms = options.timeoutMs ?? REQUEST_MS;
    try {
      const got = await within(ms, link, this.open(method, member + path, options, link.signal));
      return {status: got.status, etag: got.headers.get('ETag') ?? '"0"', body: await within(ms, link, got.text())};
    } catch (error) {
      throw this.failOver(member, error);
    }
  }

  /**
   * Yields all keys, unless `since` is given, and then each revision exactly once.
   * @param {string} prefix @param {number | null} since @returns {AsyncGenerator<Update>}
   */
  async* watch(prefix, since = null) {
    for (;;) {
      const [member] = this.members, link = new AbortController();
      const url = `${member}/db/?watch&prefix=${encodeURIComponent(prefix)}${since === null ? '' : `&since=${since}`}`;
      let changes = new Map(); // an incomplete revision is sent again
      try {
        const got = await within(SILENCE_MS, link, this.open('GET', url, {}, link.signal));
        if (got.status === 410) since = null;
        for await (const line of got.ok && got.body ? jsonLines(got.body, link) : []) {
          if ('key' in line) {
            changes.set(keyOf(line), valueOf(line));
          } else if ('gone' in line) {
            since = null;
          } else if ('revision' in line) {
            if (changes.size > 0 || since === null) yield {revision: line.revision, reset: since === null, changes};
            since = line.revision;
            changes = new Map();
          }
        }
        throw new Error(`the watch ended (status ${got.status})`);
      } catch (error) {
        await backOff(this.failOver(member, error));
      } finally {
        link.abort();
      }
    }
  }
}

/**
 * Holds the lock while `work` runs, which must check held() before each step. `fence` is the
 * fencing token, which increases with each holder.
 * @template T @param {Client} client @param {string} key @param {number} ttl in seconds
 * @param {(lock: {fence: number, held: () => boolean}) => Promise<T>} work
 */
export async function withLock(client, key, ttl, work) {
  const path = `/db/${encodeURIComponent(key)}`, me = randomUUID(), intervalMs = ttl * 1000 / 6;
  let fence = 0, deadline = 0, done = false, wake = () => {};
  const held = () => performance.now() < deadline;

  async function tryAcquire() {
    // Only the value identifies the holder: after a 504, a 412 may be due to our own write.
    await client.request('PUT', `${path}?ttl=${ttl}`, {headers: {'If-None-Match': '*'}, body: me});
    let got = await client.request('GET', path);
    while (got.status !== 404 && got.body !== me)
      got = await client.request('GET', `${path}?wait=5s`, {headers: {'If-None-Match': got.etag}});
    if (got.status !== 200) return;
    fence = Number(got.etag.replace(/\D/g, ''));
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

  while (!held()) await tryAcquire().catch(backOff);
  const renewer = keepAlive().catch(error => console.error(`raftd: ${error.message}`)).finally(() => { deadline = 0; });
  try {
    return await work({fence, held});
  } finally {
    done = true;
    wake();
    await renewer;
  }
}
