// A client for raftd, for Node.js 26 or later. See raftd-recipes(7).
// It does not use fetch, which cannot tell whether a failed request was sent.
import {Buffer} from 'node:buffer';
import {createPrivateKey, randomBytes, randomUUID, X509Certificate} from 'node:crypto';
import dns from 'node:dns';
import {addAbortListener} from 'node:events';
import {readFileSync, statSync} from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import {isIP} from 'node:net';
import {resolve as resolvePath} from 'node:path';
import {buffer as readAll} from 'node:stream/consumers';
import {setImmediate as nextIteration, setTimeout as delay} from 'node:timers/promises';
import {createSecureContext} from 'node:tls';
import {urlToHttpOptions} from 'node:url';
import {isDeepStrictEqual, promisify, types} from 'node:util';

/** @import {LookupAddress} from 'node:dns' */
/** @import {LookupFunction, Socket} from 'node:net' */

const CONNECT_MS = 3000;
const REQUEST_MS = 9000; // a member responds within 5 seconds, or 7 if it forwards the request
const SILENCE_MS = 15000; // an idle watch receives a line every 10 seconds
const POLL_MS = 5000; // the longest wait for a change in one request; below REQUEST_MS
const IDLE_MS = 4000; // some proxies close an idle connection after 5 seconds
const CHECK_MS = 50; // a connection is then checked before a write; a stopping member waits 100 ms
const MAX_CALLS = 64; // further calls of a client wait; locks, watches and request() are exempt
const MAX_HANDSHAKES = 32; // at once to one address; a burst of them would time each other out
const SLOW_LOOKUP_MS = 100; // after this time, the previous addresses of a host are used
const CLEAN_UP_MS = 2000; // for a request that deletes a key which would expire anyway
const CLEAN_UP_PAUSE_MS = 200; // before such a request is repeated on a member that has refused it
const RELOAD_MS = 1000; // a request on a kept connection rereads the TLS files after this time
const TOKEN_WAIT_MS = 10000; // for a token file that is being replaced
const TOKEN_POLL_MS = 100;
const MAX_TIMER_MS = 2 ** 31 - 1;
const MAX_TTL_SECONDS = 9e9;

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
/** No member has answered, so the lock may be free. */
export class LockUnavailable extends LockTimeout {}
/** The lock was lost before the work had ended, so another holder may have run at the same time. */
export class LockLost extends Error {}
/** One side of a TLS connection does not accept the certificate of the other. */
export class Untrusted extends NotApplied {}
/** A waiting call was ended by its handle, by Client.close({cancel: true}), or by a signal. */
export class Cancelled extends Error {}
/** The error for a signal has the form of those of Node.js. */
class AbortError extends Cancelled {
  /** @param {unknown} cause */
  constructor(cause) {
    super('The operation was aborted', {cause});
    this.code = 'ABORT_ERR';
  }
}
/** No connection could be made. */
class Unreachable extends NotApplied {}
/** A 408, 429 or 503 that does not come from raftd. */
class ProxyRefusal extends UnknownOutcome {}
for (const Kind of [NotApplied, UnknownOutcome, Rejected, Conflict, LockTimeout, LockLost, Cancelled, AbortError])
  Kind.prototype.name = Kind.name;

export class Entry {
  /** @param {string} key @param {Uint8Array} value @param {number} etag the revision of the last change */
  constructor(key, value, etag) {
    this.key = key;
    /** @type {Uint8Array} */
    this.value = value;
    this.etag = etag;
  }

  /** @returns {string} */
  get text() {
    return Buffer.from(this.value).toString();
  }
}

/** The holder of a lock. */
export class Holder {
  /** @param {Uint8Array} value the option `value` of its withLock @param {number} fence */
  constructor(value, fence) {
    /** @type {Uint8Array} */
    this.value = value;
    this.fence = fence;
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
 * @property {string | Uint8Array | undefined} [value]
 * @property {number | undefined} [etag] the key must have this ETag; 0: it must not exist
 * @property {number | undefined} [ttl] in seconds
 * @property {boolean | undefined} [delete]
 */

/**
 * @typedef {string | number | ArrayBuffer | ArrayBufferView | object | null} Body as in fetch
 * @typedef {{headers?: Record<string, string>, body?: Body, timeoutMs?: number,
 *   signal?: AbortSignal}} Options
 * @typedef {object} Update
 * @property {number} revision
 * @property {boolean} reset `changes` contains all keys: discard any others
 * @property {Map<string, Uint8Array | null>} changes null: deleted
 */

// ---- waiting and cancellation ----

/** @param {AbortSignal | undefined} signal @param {() => void} action */
const onAbort = (signal, action) => signal && addAbortListener(signal, action);

/**
 * A listener on the result must be removed, or it lasts as long as any of the signals.
 * @param {(AbortSignal | undefined)[]} signals
 */
const anyOf = (...signals) => AbortSignal.any(signals.filter(signal => signal !== undefined));

/** @param {AbortSignal | undefined} signal */
const cancellationOf = signal => signal?.reason instanceof Cancelled ? signal.reason : new AbortError(signal?.reason);

/** @param {AbortSignal | undefined} signal */
function throwIfCancelled(signal) {
  if (signal?.aborted) throw cancellationOf(signal);
}

/** @type {WeakMap<Client, AbortController>} aborted by the next cancelling close() of each client */
const closings = new WeakMap();

/** @param {Client} client */
const closingOf = client => closings.getOrInsertComputed(client, () => new AbortController());

/** @param {AbortController} handle of a waiting call */
const cancelCall = handle => handle.abort(new Cancelled('the call was cancelled'));

/**
 * Returns a generator whose return() and throw() do not queue behind a pending next().
 * @template T @param {Client} client @param {{signal?: AbortSignal}} options
 * @param {(signal: AbortSignal) => AsyncGenerator<T>} generate @returns {AsyncGenerator<T>}
 */
function cancellable(client, options, generate) {
  const handle = new AbortController(), closing = closingOf(client).signal;
  async function* run() {
    const signal = anyOf(handle.signal, checkSignal(checkObject(options).signal), closing);
    try {
      yield* generate(signal);
    } catch (error) {
      if (!(error instanceof Cancelled) || error instanceof AbortError) throw error;
    }
  }
  const generator = run();
  for (const name of /** @type {const} */ (['return', 'throw'])) {
    const finish = generator[name].bind(generator);
    generator[name] = (/** @type {any} */ value) => {
      cancelCall(handle);
      return finish(value);
    };
  }
  return generator;
}

/**
 * The signal ends it early, without an error.
 * @param {number} ms @param {AbortSignal} [signal]
 */
const sleep = (ms, signal) => delay(ms, undefined, {signal}).catch(() => {});

/** @param {unknown} error @param {AbortSignal} [signal] */
async function backOff(error, signal) {
  throwIfCancelled(signal);
  if (!(error instanceof Unavailable)) throw error;
  console.warn(`raftd: ${error.message}; retrying`);
  await sleep(100 + 400 * Math.random(), signal);
  throwIfCancelled(signal);
}

// ---- arguments ----

/**
 * The message omits the value, which may be a secret.
 * @param {string} name @param {string} expected
 */
const wrongType = (name, expected) => new TypeError(`${name} must be ${expected}`);

/** @template T @param {T} value @returns {T} */
function checkObject(value, name = 'the options') {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) throw wrongType(name, 'an object');
  return value;
}

/** @param {unknown} value @param {string} name */
function checkString(value, name) {
  if (typeof value !== 'string') throw wrongType(name, 'a string');
  return value;
}

/** @param {unknown} value @param {string} name */
function checkBoolean(value, name) {
  if (typeof value !== 'boolean') throw wrongType(name, 'true or false');
  return value;
}

/** @param {unknown} value @param {string} name */
function checkNumber(value, name, min = -Infinity, max = Infinity) {
  if (typeof value !== 'number' || Number.isNaN(value)) throw wrongType(name, 'a number');
  if (value < min || value > max) throw new RangeError(`${name} must be from ${min} to ${max}, not ${value}`);
  return value;
}

/** @param {unknown} value @param {string} name */
function checkInteger(value, name, min = 0, max = Number.MAX_SAFE_INTEGER) {
  const number = checkNumber(value, name, min, max);
  if (!Number.isInteger(number)) throw new RangeError(`${name} must be an integer, not ${number}`);
  return number;
}

/** @param {unknown} ttl */
const checkTtl = ttl => checkInteger(ttl, 'ttl', 1, MAX_TTL_SECONDS);

/** @param {AbortSignal | undefined} signal */
function checkSignal(signal) {
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw wrongType('signal', 'an AbortSignal');
  return signal;
}

/** @param {string} member */
function originOf(member) {
  const url = URL.parse(member);
  if (!url || !/^https?:/.test(url.origin)) throw wrongType('a member', 'a URL such as https://alpha:4001');
  if (url.username || url.password)
    throw new TypeError("a member's URL must not contain credentials: pass a token or the option tokenFile");
  return url.origin;
}

/** @param {unknown} value @returns {value is string | Uint8Array} */
const isStringOrBytes = value => typeof value === 'string' || types.isUint8Array(value);

/** @param {unknown} value */
function toBytes(value, name = 'a value') {
  if (!isStringOrBytes(value)) throw wrongType(name, 'a string or a Uint8Array');
  return Buffer.from(value);
}

/** @param {Body | undefined} body @returns {Promise<{bytes?: Uint8Array, type?: string | null}>} */
async function encodeBody(body) {
  if (body === undefined || body === null) return {};
  if (isStringOrBytes(body)) return {bytes: toBytes(body)};
  const hasNoEncoding = Array.isArray(body) || String(body) === '[object Object]';
  if (hasNoEncoding) throw wrongType('the body', 'a string, bytes or a form');
  const encoded = new Response(/** @type {any} */ (body));
  return {bytes: await encoded.bytes(), type: encoded.headers.get('Content-Type')};
}

/**
 * Checks the options of a request, and encodes its body.
 * @param {Options} options @returns {Promise<Options>}
 */
async function prepare({headers = {}, body, timeoutMs, signal}) {
  const {bytes, type} = await encodeBody(body);
  const all = {...type && {'Content-Type': type}, ...checkObject(headers, 'the headers')};
  for (const [name, value] of Object.entries(all)) {
    http.validateHeaderName(name);
    http.validateHeaderValue(name, value);
  }
  // Node.js omits the length in a GET or DELETE, whose body would then be read as the next request.
  const isChunked = Object.keys(all).some(name => name.toLowerCase() === 'transfer-encoding');
  if (bytes && !isChunked) Object.assign(all, {'Content-Length': String(bytes.length)});
  timeoutMs = checkNumber(timeoutMs ?? REQUEST_MS, 'timeoutMs', 0, MAX_TIMER_MS);
  return {headers: all, body: bytes, timeoutMs, signal: checkSignal(signal)};
}

// ---- credentials ----

/**
 * Returns a function that returns the file's current contents. A pipe is read only once.
 * Errors omit the path, because it may be a secret that was passed by mistake.
 * @param {string} path @param {string} option
 */
function fileReader(path, option) {
  const absolute = resolvePath(path); // the program may change its directory
  /** @type {Buffer | undefined} */
  let piped;
  return () => {
    if (piped) return piped;
    try {
      if (statSync(absolute).isFile()) return readFileSync(absolute);
      piped = readFileSync(absolute);
      return piped;
    } catch (error) {
      const {code} = Object(error);
      throw Object.assign(new Error(`cannot read the file of the option ${option}: ${code}`), {code});
    }
  };
}

/**
 * Returns the first word of UTF-8, or of UTF-16 with a byte-order mark.
 * @param {Buffer} bytes
 */
function parseToken(bytes) {
  const encoding = {fffe: 'utf-16le', feff: 'utf-16be'}[bytes.toString('hex', 0, 2)] ?? 'utf-8';
  const [word] = new TextDecoder(encoding).decode(bytes).trim().split(/\s/, 1);
  if (!/^[0-9a-f]{64}$/i.test(word)) throw wrongType('the first word in tokenFile', 'a token of 64 hexadecimal digits');
  return word;
}

/**
 * OpenSSL would silently ignore the incomplete end of a file that is being written.
 * @param {Buffer} bytes @param {string} option
 */
function checkPem(bytes, option) {
  const text = bytes.toString(), parts = text.split(/-----END [^-]+-----/), tail = parts.pop() ?? '';
  if (parts.length === 0 || /^-/m.test(tail)) throw wrongType(option, 'a complete PEM file');
  return text;
}

/** @param {string | Uint8Array | undefined} source a file name, or PEM @param {string} option */
function pemReader(source, option) {
  if (!source) return () => undefined;
  const bytes = toBytes(source, option);
  const read = bytes.includes('-----BEGIN ') ? () => bytes : fileReader(bytes.toString(), option);
  return () => checkPem(read(), option);
}

/** @param {{ca?: string, cert?: string, key?: string}} pem */
function secureContextOf({ca, cert, key = cert}) {
  if (!key) return ca ? createSecureContext({ca}) : undefined;
  if (!cert) throw new TypeError('the option key needs the option cert');
  if (!key.includes('PRIVATE KEY')) throw new TypeError('pass the private key of cert as the option key');
  // OpenSSL compares the two only if they use the same algorithm.
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) throw wrongType('key', 'the key of cert');
  return createSecureContext({ca, cert, key});
}

/** The options ca, cert and key of a client. */
class Certificates {
  #read;
  #pem;
  #context;
  #lastWarning = '';
  #readTime = performance.now();

  /** @param {ClientOptions} options */
  constructor({ca, cert, key}) {
    const readCa = pemReader(ca, 'ca'), readCert = pemReader(cert, 'cert'), readKey = pemReader(key, 'key');
    this.#read = () => ({ca: readCa(), cert: readCert(), key: readKey()});
    this.#pem = this.#read();
    this.#context = secureContextOf(this.#pem);
  }

  /** Rereads the files. While they are unusable, as during a renewal, the last context remains. */
  currentContext() {
    this.#readTime = performance.now();
    try {
      const pem = this.#read();
      if (!isDeepStrictEqual(pem, this.#pem)) this.#context = secureContextOf(pem);
      this.#pem = pem;
      this.#lastWarning = '';
    } catch (error) {
      const warning = `raftd: ${Object(error).message}; keeping the previous certificates`;
      if (warning !== this.#lastWarning) console.warn(warning);
      this.#lastWarning = warning;
    }
    return this.#context;
  }

  /** Like currentContext, but cheap enough for each request. */
  recentContext() {
    return performance.now() - this.#readTime < RELOAD_MS ? this.#context : this.currentContext();
  }
}

// ---- connections ----

/** @type {Map<string, Promise<LookupAddress[]>>} */
const runningLookups = new Map();
/** @type {Map<string, LookupAddress[]>} */
const knownAddresses = new Map();

/**
 * A dead name server delays each look-up by 5 seconds, which is too long for renewing a lock.
 * @param {string} host
 */
async function addressesOf(host) {
  async function lookUp() {
    const addresses = await promisify(dns.lookup)(host, {all: true});
    knownAddresses.set(host, addresses);
    return addresses;
  }
  const running = runningLookups.getOrInsertComputed(host, () => lookUp().finally(() => runningLookups.delete(host)));
  const known = knownAddresses.get(host);
  return known ? Promise.race([running, sleep(SLOW_LOOKUP_MS).then(() => known)]) : running;
}

/**
 * Replaces dns.lookup for a socket with autoSelectFamily, which always asks for all addresses.
 * @type {LookupFunction}
 */
const lookup = (host, options, done) => {
  addressesOf(host).then(addresses => done(null, addresses), error => done(error, []));
};

/**
 * Resolves when a new socket has connected. The look-up of a name has its own time limit.
 * @param {Socket} socket @param {number} timeoutMs @param {boolean} needsLookup
 */
function connected(socket, timeoutMs, needsLookup) {
  const failAfter = (/** @type {number} */ ms, /** @type {string} */ what) =>
    setTimeout(() => socket.destroy(new Error(`${what} timed out`)), ms);
  const limitConnecting = () => failAfter(Math.min(timeoutMs, CONNECT_MS), 'connecting');
  let timer = needsLookup ? failAfter(timeoutMs, 'the DNS look-up') : limitConnecting();
  socket.once('lookup', () => {
    clearTimeout(timer);
    if (!socket.destroyed) timer = limitConnecting();
  });
  socket.once('close', () => clearTimeout(timer));
  return new Promise(resolve => {
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => resolve(clearTimeout(timer)));
  });
}

/** @param {any} error @param {any} socket @returns {Untrusted | undefined} */
function certificateError(error, socket) {
  if (error.code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return new Untrusted(`the server's certificate is not trusted (${error.reason}): use a name that it lists`);
  if (socket?.authorizationError === error.code && error.code) {
    const advice = /EXPIRED|NOT_YET_VALID/.test(error.code) ? 'check the clock, or renew it'
      : "pass the cluster's ca.pem as the option ca";
    return new Untrusted(`the server's certificate is not trusted (${error.message}): ${advice}`);
  }
  if (/_ALERT_.*(CERTIFICATE|UNKNOWN_CA)/.test(error.code))
    return new Untrusted(`the server refuses the client certificate (${error.reason}): check the option cert`);
}

/** A semaphore, which serves in the order of arrival. */
class Slots {
  /** @param {number} count */
  constructor(count) {
    this.free = count;
    /** @type {Set<PromiseWithResolvers<void>>} */
    this.waiting = new Set();
  }

  /** @param {AbortSignal} [signal] */
  async acquire(signal) {
    if (this.free > 0) {
      this.free--;
      return;
    }
    /** @type {PromiseWithResolvers<void>} */
    const waiter = Promise.withResolvers();
    this.waiting.add(waiter);
    using listener = onAbort(signal, () => {
      this.waiting.delete(waiter);
      waiter.reject(cancellationOf(signal));
    });
    await waiter.promise;
  }

  release() {
    const [next] = this.waiting;
    if (this.waiting.delete(next)) next.resolve();
    else this.free++;
  }

  /** @param {Error} error */
  rejectWaiting(error) {
    for (const {reject} of this.waiting) reject(error);
    this.waiting.clear();
  }
}

/**
 * Returns a function that stops the timer. Node.js reports only one timeout to each request, and
 * the agent's IDLE_MS may have used it up while connecting, so this listens to the socket.
 * @param {Socket} socket @param {number} ms @param {() => void} action
 */
function onSilence(socket, ms, action) {
  socket.setTimeout(ms).on('timeout', action);
  return () => socket.off('timeout', action);
}

/** The connections to one address. Idle ones do not keep the program alive. */
class Pool {
  /** @param {string} origin @param {Certificates} certificates */
  constructor(origin, certificates) {
    const {protocol, hostname, port} = urlToHttpOptions(new URL(origin));
    this.transport = protocol === 'https:' ? https : http;
    this.address = {hostname, port};
    this.agent = new this.transport.Agent({
      keepAlive: true, timeout: IDLE_MS, maxFreeSockets: MAX_CALLS, scheduling: 'lifo',
      lookup, autoSelectFamily: true, maxCachedSessions: 0,
    });
    this.certificates = certificates;
    /** @type {WeakMap<object, unknown>} the TLS context of each socket */
    this.contexts = new WeakMap();
    if (this.agent instanceof https.Agent) {
      const connect = this.agent.createConnection.bind(this.agent);
      this.agent.createConnection = options => {
        const secured = {...options, secureContext: certificates.currentContext()};
        const socket = /** @type {Socket} */ (connect(secured));
        this.contexts.set(socket, secured.secureContext);
        return socket;
      };
    }
    /** @type {WeakMap<Socket, number>} */
    this.idleSince = new WeakMap();
    this.agent.on('free', socket => this.idleSince.set(socket, performance.now()));
    this.handshakes = new Slots(MAX_HANDSHAKES);
    this.renewalHandshakes = new Slots(MAX_HANDSHAKES); // a lock must not expire behind a burst
  }

  /** The agent uses the last one next. */
  idleSockets() {
    return Object.values(this.agent.freeSockets).flatMap(sockets => sockets ?? []).filter(socket => !socket.destroyed);
  }

  closeIdle() {
    for (const socket of this.idleSockets()) socket.destroy();
  }

  /** A member closes a connection when its client certificate expires, even during a write. */
  closeOutdated() {
    if (this.transport !== https) return;
    const context = this.certificates.recentContext();
    for (const socket of this.idleSockets()) {
      if (this.contexts.get(socket) !== context) socket.destroy();
    }
  }

  /** @param {Socket} socket */
  idleMs(socket) {
    return performance.now() - (this.idleSince.get(socket) ?? 0);
  }

  needsCheck() {
    const next = this.idleSockets().pop();
    return next !== undefined && this.idleMs(next) > CHECK_MS;
  }

  /**
   * A write on a dead connection has an unknown outcome. Any response shows that it is alive.
   * "Expect: 100-continue" would not serve a request without a body.
   * @param {Options} options
   */
  async check({timeoutMs = REQUEST_MS, signal}) {
    try {
      await readAll(await this.exchange('GET', '/livez', {timeoutMs: Math.min(timeoutMs, CONNECT_MS), signal}));
    } catch (error) {
      throwIfCancelled(signal);
      throw error instanceof NotApplied ? error : new Unreachable(Object(error).message);
    }
    await nextIteration(); // with TLS, the agent may only then regard the connection as idle
  }

  /**
   * NotApplied means that the request was not sent.
   * @param {string} method @param {string} path @param {Options} options @returns {Promise<http.IncomingMessage>}
   */
  async send(method, path, options) {
    this.closeOutdated();
    if (method !== 'GET' && this.needsCheck()) {
      await this.check(options);
      if (this.needsCheck()) this.closeIdle(); // the checked connection was closed or taken
    }
    if (this.idleSockets().length > 0) return this.exchange(method, path, options);
    const handshakes = method === 'PATCH' ? this.renewalHandshakes : this.handshakes;
    await handshakes.acquire(options.signal);
    if (this.idleSockets().length === 0) return this.connectAndExchange(method, path, options, handshakes);
    handshakes.release();
    return this.send(method, path, options);
  }

  /**
   * Releases the caller's slot after the handshake.
   * @param {string} method @param {string} path @param {Options} options @param {Slots} handshakes
   */
  async connectAndExchange(method, path, options, handshakes) {
    let hasSlot = true;
    function release() {
      if (hasSlot) handshakes.release();
      hasSlot = false;
    }
    try {
      return await this.exchange(method, path, options, release);
    } catch (error) {
      // Otherwise each turn of the queue would wait for a dead member again.
      if (error instanceof NotApplied) handshakes.rejectWaiting(error);
      throw error;
    } finally {
      release();
    }
  }

  /**
   * Sends a request on the next idle connection, or on a new one if there is none.
   * @param {string} method @param {string} path @param {Options} options @returns {Promise<http.IncomingMessage>}
   */
  exchange(method, path, options, onConnected = () => {}) {
    const {headers, body, timeoutMs = REQUEST_MS, signal} = options;
    return new Promise((resolve, reject) => {
      throwIfCancelled(signal);
      const request = this.transport.request({...this.address, agent: this.agent, method, path, headers});
      /** @type {'unsent' | 'sent' | 'timed out' | 'cancelled' | 'answered'} */
      let state = 'unsent';
      function cancel() {
        if (method !== 'GET' && state !== 'unsent') return; // its outcome would be unknown
        state = 'cancelled';
        request.destroy(new Cancelled());
      }
      request.on('socket', async socket => {
        // Cancelled earlier, the request would leave a connecting socket among the idle ones.
        const listener = onAbort(signal, cancel);
        request.once('close', () => listener?.[Symbol.dispose]());
        if (!request.reusedSocket) await connected(socket, timeoutMs, !isIP(request.host));
        else if (method !== 'GET') await this.closeIfStale(socket);
        onConnected();
        if (socket.destroyed) return;
        state = 'sent';
        request.end(body).once('close', onSilence(socket, timeoutMs, () => {
          state = 'timed out';
          request.destroy(new Error('timed out'));
        }));
      });
      request.on('response', response => {
        state = 'answered';
        resolve(response);
      });
      request.on('error', (/** @type {NodeJS.ErrnoException} */ error) => {
        if (state === 'answered') return; // the reader of the response gets the error
        if (state === 'cancelled') return reject(cancellationOf(signal));
        this.closeIdle(); // the other connections have probably failed, too
        const canRepeat = state === 'unsent' || (state === 'sent' && method === 'GET');
        if (request.reusedSocket && canRepeat) return resolve(this.send(method, path, options));
        const failure = state === 'unsent' ? new Unreachable(error.message || error.code) : error;
        reject(certificateError(error, request.socket) ?? failure);
      });
    });
  }

  /**
   * While a program blocks its event loop, the agent notices neither a timeout nor a close.
   * @param {Socket} socket
   */
  async closeIfStale(socket) {
    await nextIteration();
    await nextIteration(); // the loop polls its sockets between the two
    if (this.idleMs(socket) > IDLE_MS) socket.destroy();
  }
}

// ---- responses ----

/** @param {http.IncomingMessage} response only a request that a server receives has no status */
const statusOf = response => /** @type {number} */ (response.statusCode);

/** @param {http.IncomingMessage} response */
async function checkStatus(response) {
  const status = statusOf(response);
  if (status < 300 || [304, 404, 410, 412].includes(status)) return response;
  const message = `${status} ${await readAll(response)}`.trim();
  // A proxy can send any of these statuses after it has passed the request on.
  const isFromRaftd = 'raftd-error' in response.headers || 'raftd-term' in response.headers;
  if ([408, 429, 503].includes(status)) throw isFromRaftd ? new NotApplied(message) : new ProxyRefusal(message);
  if ([500, 502, 504].includes(status)) throw new UnknownOutcome(message);
  if (status >= 500 && !isFromRaftd) throw new UnknownOutcome(message);
  const cause = response.headers['raftd-cause'];
  throw new Rejected(message, cause ? {cause} : {});
}

/** @param {number} status @param {unknown} error */
const isRejectedWith = (status, error) => error instanceof Rejected && error.message.startsWith(String(status));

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

/** @param {Step} step */
function lineOf(step) {
  const {key, value, etag, ttl, delete: deletes = false, ...others} = checkObject(step, 'a step');
  return JSON.stringify({
    ...others, // the member rejects a misspelt name
    delete: checkBoolean(deletes, 'delete') || undefined,
    key: encodeKey(key),
    value_base64: value === undefined ? undefined : toBytes(value).toString('base64'),
    etag: etag === undefined ? undefined : checkInteger(etag, 'etag'),
    ttl: ttl === undefined ? undefined : checkTtl(ttl),
  });
}

/** @param {Step[]} steps */
function linesOf(steps) {
  if (!Array.isArray(steps)) throw wrongType('the steps', 'an array');
  return steps.map(lineOf).join('\n');
}

const LISTING = {headers: {Accept: 'application/x-ndjson'}};

/** @param {{status: number, body: string}} got */
const parseListing = got => bodyOf(got).split('\n').slice(0, -1).map(line => JSON.parse(line));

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

/** @param {{key: string, etag: number}} line */
const entryOf = line => new Entry(keyOf(line), valueOf(Object(line)), line.etag);

/**
 * Returns the error to report for an increment.
 * @param {string} key @param {unknown} error
 */
function incrementError(key, error) {
  if (!(error instanceof Rejected)) return error;
  if (error.cause === 'not_a_number') return new RangeError(`${key} is not a 64-bit integer`);
  if (error.cause === 'overflow') return new RangeError(`${key} would not fit in 64 bits`);
  const needsUpgrade = error.cause === 'old_format' || /^400 .*unknown parameter "increment"/.test(error.message);
  return needsUpgrade ? new Rejected(`${error.message}; upgrade all servers to 0.10.0 or later`) : error;
}

/** @param {string} key @param {string} body the response to an increment */
function countOf(key, body) {
  if (!/^-?\d+\n$/.test(body)) throw new UnknownOutcome(`the response to the increment of ${key} is not a number`);
  const count = Number(body);
  if (Number.isSafeInteger(count)) return count;
  throw new RangeError(`the increment was applied, and ${key} is now ${body.trim()}, which is not a safe integer`);
}

/**
 * Each of `ca`, `cert` and `key` is the name or the contents of a PEM file. Files are reloaded
 * when they change.
 * @typedef {object} ClientOptions
 * @property {number | undefined} [timeout] a call retries for this many seconds, but only if that is safe
 * @property {boolean | undefined} [retryProxyErrors] repeat a write after a proxy's own 408, 429 or 503,
 *   although it may then be applied twice; an increment is never repeated
 * @property {string | undefined} [tokenFile] a file that begins with the token; it is reread after a 401
 * @property {string | Uint8Array | undefined} [ca] replaces the CAs that Node.js trusts
 * @property {string | Uint8Array | undefined} [cert] the client certificate
 * @property {string | Uint8Array | undefined} [key] its private key, unless `cert` contains it
 */

/** @type {(client: Client, path: string, body: Uint8Array) => Promise<{etag: string}>} */
let putWithRetries;

/** Any number of concurrent tasks can share a client. */
export class Client {
  /** Where the last redirect has led. */
  #leader = '';
  /** A leader for which the followers must forward. */
  #unreachable = '';
  #certificates;
  #readTokenFile;
  /** @type {Record<string, string>} */
  #headers = {};
  /** @type {Map<string, Pool>} by origin */
  #pools = new Map();
  #slots = new Slots(MAX_CALLS);
  /** @type {Map<string, {error: unknown, time: number}>} the last one of each member */
  #failures = new Map();

  static {
    // A subclass may rename the keys of Client.put, which the renewals would then not find.
    putWithRetries = (client, path, body) => client.#retry('PUT', path, {body});
  }

  /** @param {string[]} members @param {string} [token] @param {ClientOptions} options */
  constructor(members, token, options = {}) {
    const {timeout = 30, retryProxyErrors = false, tokenFile} = checkObject(options);
    if (!Array.isArray(members) || members.length === 0) throw wrongType('the members', 'an array of URLs');
    if (token && tokenFile) throw new TypeError('pass either a token or the option tokenFile');
    this.members = members.map(originOf);
    this.timeout = checkNumber(timeout, 'timeout');
    this.retryProxyErrors = checkBoolean(retryProxyErrors, 'retryProxyErrors');
    this.#certificates = new Certificates(options);
    if (tokenFile) {
      this.#readTokenFile = fileReader(checkString(tokenFile, 'tokenFile'), 'tokenFile');
      token = parseToken(this.#readTokenFile());
    }
    if (token) this.#useToken(checkString(token, 'the token').trim());
  }

  /** Sent with each request. As an accessor, it does not show the token when the client is printed. */
  get headers() {
    return this.#headers;
  }

  set headers(headers) {
    this.#headers = headers;
  }

  /** @param {string} token */
  #useToken(token) {
    http.validateHeaderValue('Authorization', token);
    this.headers.Authorization = `Bearer ${token}`;
  }

  /**
   * Closes the idle connections. With `cancel`, it also ends the watches, long polls and lock
   * waiters. Other calls continue, held locks stay held, and later calls connect again.
   * @param {{cancel?: boolean | undefined}} [options]
   */
  close(options) {
    if (options?.cancel) {
      closingOf(this).abort(new Cancelled('the client was closed'));
      closings.delete(this);
    }
    for (const pool of this.#pools.values()) pool.closeIdle();
  }

  // ---- keys ----

  /** @param {string} key */
  async get(key) {
    const got = await this.#retry('GET', `/db/${encodeKey(key)}`, {});
    return got.status === 404 ? null : new Entry(key, got.bytes, revisionOf(got));
  }

  /**
   * Returns a consistent snapshot, sorted by key.
   * @param {string} prefix @param {{after?: string | undefined, limit?: number | undefined}} options
   */
  async list(prefix = '', options = {}) {
    const {after = '', limit} = checkObject(options);
    const query = new URLSearchParams({prefix: checkString(prefix, 'the prefix'), after: checkString(after, 'after')});
    if (limit !== undefined) query.set('limit', String(checkInteger(limit, 'limit')));
    return parseListing(await this.#retry('GET', `/db/?${query}`, LISTING)).map(entryOf);
  }

  /**
   * Returns the new ETag. See Step for the options.
   * @param {string} key @param {string | Uint8Array} value @param {{etag?: number, ttl?: number}} options
   */
  async put(key, value, options = {}) {
    return this.transaction([{...checkObject(options), key, value: toBytes(value)}]);
  }

  /**
   * Returns whether the key existed.
   * @param {string} key @param {{etag?: number | undefined}} options
   */
  async delete(key, options = {}) {
    const {etag} = checkObject(options);
    const headers = etag === undefined ? undefined : {'If-Match': `"${checkInteger(etag, 'etag')}"`};
    return (await this.#retry('DELETE', `/db/${encodeKey(key)}`, {headers})).status === 204;
  }

  /**
   * Applies all steps and returns the revision, or throws Conflict.
   * @param {Step[]} steps @returns {Promise<number>}
   */
  async transaction(steps) {
    return JSON.parse(bodyOf(await this.#retry('POST', '/txn', {body: linesOf(steps)}))).revision;
  }

  /**
   * Adds to a decimal counter, and returns its new value. A missing key is 0, and gets `ttl`.
   * An existing key keeps its deadline. A result that is not a safe integer is stored, but reported
   * as a RangeError.
   * @param {string} key @param {number} by @param {{ttl?: number}} options
   */
  async increment(key, by = 1, options = {}) {
    const {ttl} = checkObject(options);
    let path = `/db/${encodeKey(key)}?increment=${checkInteger(by, 'the increment', Number.MIN_SAFE_INTEGER)}`;
    if (ttl !== undefined) path += `&ttl=${checkTtl(ttl)}`;
    try {
      return countOf(key, bodyOf(await this.#retry('POST', path, {}, {retryProxyErrors: false})));
    } catch (error) {
      throw incrementError(key, error);
    }
  }

  // ---- requests ----

  /**
   * Repeats a request that has changed nothing, until the client's timeout.
   * @param {string} method @param {string} path @param {Options} options
   */
  async #retry(method, path, options, {retryProxyErrors = this.retryProxyErrors} = {}) {
    const start = performance.now(), deadline = start + 1000 * this.timeout;
    let doubt; // an attempt that may have been applied, and have caused a later conflict
    for (;;) {
      try {
        await this.#awaitTurn(deadline);
        const got = await this.request(method, path, options).finally(() => this.#slots.release());
        if (got.status === 412) throw new Conflict('a key does not have the expected ETag');
        return got;
      } catch (error) {
        if (error instanceof ProxyRefusal && retryProxyErrors) doubt ??= error;
        else if (!(error instanceof NotApplied)) throw doubt ?? error;
        const final = performance.now() >= deadline ? error : this.#trustError(start);
        if (final) throw doubt ?? final;
        await backOff(error);
      }
    }
  }

  /** @param {number} deadline */
  async #awaitTurn(deadline) {
    const limit = Math.max(deadline, performance.now() + REQUEST_MS); // the timeout may be 0
    const isBehind = this.#slots.free === 0;
    await this.#slots.acquire();
    if (!isBehind || performance.now() < limit) return;
    this.#slots.release();
    throw new NotApplied('timed out behind the earlier calls of this client');
  }

  /**
   * Returns the error for a wrong certificate once no member is left to try, because waiting will not help.
   * @param {number} since earlier failures do not count
   */
  #trustError(since) {
    let untrusted;
    for (const member of this.members) {
      const failure = this.#failures.get(member);
      if (!failure || failure.time < since) return;
      if (failure.error instanceof Untrusted) untrusted = new Untrusted(`${member}: ${failure.error.message}`);
      else if (!(failure.error instanceof Unreachable)) return;
    }
    return untrusted;
  }

  /**
   * A write that is forwarded to a dead leader would have an unknown outcome.
   * @param {Options} options @returns {Promise<boolean>}
   */
  async #hasLeader({timeoutMs, signal}) {
    return (await this.request('GET', '/readyz/linearizable_read', {timeoutMs, signal})).status === 200;
  }

  /** @param {string} origin */
  #poolOf(origin) {
    return this.#pools.getOrInsertComputed(origin, () => new Pool(origin, this.#certificates));
  }

  /**
   * Waits for a token file that is being replaced.
   * @param {() => Buffer} read @param {AbortSignal | undefined} signal
   */
  async #reloadToken(read, signal) {
    const deadline = performance.now() + Math.min(TOKEN_WAIT_MS, 1000 * this.timeout);
    for (;;) {
      try {
        return this.#useToken(parseToken(read()));
      } catch (error) {
        if (performance.now() >= deadline) throw new Rejected(`401 the token was rejected; ${Object(error).message}`);
      }
      await sleep(TOKEN_POLL_MS, signal);
      throwIfCancelled(signal);
    }
  }

  /**
   * Repeats the request if its token is rejected and the token file has another one.
   * @param {string} member @param {string} method @param {string} path @param {Options} options
   */
  async #open(member, method, path, options) {
    for (;;) {
      const sent = this.headers.Authorization;
      try {
        return await this.#followRedirects(member, method, path, options);
      } catch (error) {
        if (!this.#readTokenFile || !isRejectedWith(401, error)) throw error;
        await this.#reloadToken(this.#readTokenFile, options.signal);
        if (this.headers.Authorization === sent) throw error;
      }
    }
  }

  /** @param {string} member @param {string} method @param {string} path @param {Options} options */
  async #followRedirects(member, method, path, options) {
    const headers = {...this.headers, ...options.headers};
    let origin = method === 'GET' ? member : this.#leader || member;
    for (let i = 0; i < 5; i++) {
      let got;
      try {
        got = await this.#poolOf(origin).send(method, path, {...options, headers});
      } catch (error) {
        if (!(error instanceof NotApplied) || origin === member || !await this.#hasLeader(options)) throw error;
        this.#leader = '';
        this.#unreachable = origin;
        origin = member;
        continue;
      }
      if (got.statusCode !== 307 && got.headers['raftd-cause'] !== 'loopback_leader') return checkStatus(got);
      await readAll(got).catch(() => {}); // this frees the connection
      const leader = new URL(got.headers.location ?? origin).origin;
      if (leader === origin || leader === this.#unreachable) headers['Raftd-Forward'] = '1';
      else if (origin.startsWith('http:') || leader.startsWith('https:')) this.#leader = origin = leader;
      else throw new NotApplied('the leader does not use TLS');
    }
    throw new NotApplied('too many redirects');
  }

  /**
   * Returns the error to report.
   * @param {string} member @param {string} method @param {any} error
   */
  #failOver(member, method, error) {
    if (error instanceof Rejected || error instanceof Cancelled) return error;
    this.members = [...this.members.filter(other => other !== member), member];
    this.#leader = '';
    this.#failures.set(member, {error, time: performance.now()});
    const OfWrite = error instanceof ProxyRefusal ? ProxyRefusal : UnknownOutcome;
    const Otherwise = method === 'GET' ? NotApplied : OfWrite;
    const Kind = [Untrusted, Unreachable, NotApplied].find(kind => error instanceof kind) ?? Otherwise;
    return new Kind(`${member}: ${error.message}`);
  }

  /**
   * Makes one attempt. After Unavailable, the next request goes to another member. A signal does
   * not interrupt a write that has been sent, so a cancelled request has changed nothing.
   * @param {string} method @param {string} path @param {Options} options
   * @returns {Promise<{status: number, etag: string, body: string, bytes: Uint8Array}>}
   */
  async request(method, path, options = {}) {
    if (!/^[a-z]+$/i.test(checkString(method, 'the method'))) throw wrongType('the method', 'a word');
    checkString(path, 'the path');
    const [member] = this.members, verb = method.toUpperCase();
    const closing = verb === 'GET' && /[?&](wait|watch)\b/.test(path) ? closingOf(this).signal : null;
    const target = path.replace(/[^!-~]+/g, encodeURIComponent), prepared = await prepare(checkObject(options));
    const signal = closing ? anyOf(prepared.signal, closing) : prepared.signal;
    try {
      const got = await this.#open(member, verb, target, {...prepared, signal});
      const bytes = await readAll(got);
      if (verb === 'GET') throwIfCancelled(signal); // the body may be incomplete
      return {status: statusOf(got), etag: got.headers.etag ?? '"0"', body: bytes.toString(), bytes};
    } catch (error) {
      if (verb === 'GET') throwIfCancelled(signal);
      throw this.#failOver(member, verb, error);
    }
  }

  // ---- watches ----

  /**
   * Yields all keys, unless `since` is given, and then each revision exactly once. It ends at its
   * return() or at close({cancel: true}), and throws an AbortError at the signal.
   * @param {string} prefix @param {number | null} since @param {{signal?: AbortSignal}} options
   * @returns {AsyncGenerator<Update>}
   */
  watch(prefix, since = null, options = {}) {
    return cancellable(this, options, signal => this.#streamUpdates(prefix, since, signal));
  }

  /**
   * @param {string} prefix @param {number | null} since @param {AbortSignal} signal
   * @returns {AsyncGenerator<Update>}
   */
  async* #streamUpdates(prefix, since, signal) {
    checkString(prefix, 'the prefix');
    if (since !== null) checkInteger(since, 'since');
    for (;;) {
      const [member] = this.members;
      const path = `/db/?watch&prefix=${encodeURIComponent(prefix)}${since === null ? '' : `&since=${since}`}`;
      let changes = new Map(); // an incomplete revision is sent again
      let got;
      try {
        got = await this.#open(member, 'GET', path, {timeoutMs: SILENCE_MS, signal});
        if (got.statusCode === 410) since = null;
        for await (const line of jsonLines(got.statusCode === 200 ? got.setEncoding('utf8') : [])) {
          throwIfCancelled(signal);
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
        throwIfCancelled(signal);
        await backOff(this.#failOver(member, 'GET', error), signal);
      } finally {
        got?.destroy();
      }
    }
  }

  // ---- holders of locks ----

  /**
   * Returns null if the lock is free.
   * @param {string} key
   */
  async holder(key) {
    return holderOf(await this.#retry('GET', `/db/${encodeKey(key)}`, {}));
  }

  /**
   * Yields the holder or null, at first and after each change. It may skip a state that has ended
   * before it is read. It ends like a watch.
   * @param {string} key @param {{signal?: AbortSignal}} options
   * @returns {AsyncGenerator<Holder | null>}
   */
  watchHolder(key, options = {}) {
    return cancellable(this, options, signal => pollHolders(this, key, signal));
  }
}

// ---- locks ----

/** The end of a lock's value. The UUID tells a holder that the key is its own. */
const OWNER = /(^|\n)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** @param {Buffer} value */
function lockValueOf(value) {
  const separator = value.length > 0 ? '\n' : '';
  return Buffer.concat([value, Buffer.from(separator + randomUUID())]);
}

/** @param {{status: number, etag: string, bytes: Uint8Array}} got */
function holderOf(got) {
  if (got.status === 404) return null;
  const end = Buffer.from(got.bytes).toString('latin1').search(OWNER);
  return new Holder(end < 0 ? got.bytes : got.bytes.subarray(0, end), revisionOf(got));
}

/**
 * Waits for at most `waitMs`, until the key no longer has this ETag.
 * @param {Client} client @param {string} path
 * @param {{etag: number, waitMs: number, signal: AbortSignal}} options
 */
function longPoll(client, path, {etag, waitMs, signal}) {
  return client.request('GET', `${path}?wait=${waitMs}ms`,
    {headers: {'If-None-Match': `"${etag}"`}, timeoutMs: waitMs + REQUEST_MS - POLL_MS, signal});
}

/**
 * Unlike a watch, a long poll needs no permission for the key as a prefix.
 * @param {Client} client @param {string} key @param {AbortSignal} signal
 * @returns {AsyncGenerator<Holder | null>}
 */
async function* pollHolders(client, key, signal) {
  const path = `/db/${encodeKey(key)}`;
  let etag = -1; // of the last holder; 0: there was none
  for (;;) {
    let got;
    try {
      if (etag < 0) got = await client.request('GET', path, {signal});
      else got = await longPoll(client, path, {etag, waitMs: POLL_MS, signal});
    } catch (error) {
      await backOff(error, signal);
      continue;
    }
    throwIfCancelled(signal);
    if (got.status === 304) continue;
    const holder = holderOf(got), fence = holder?.fence ?? 0;
    if (fence === etag) continue;
    etag = fence;
    yield holder;
  }
}

/** @type {Set<Claim>} the locks that this program holds */
const heldHere = new Set();

/** A key with a TTL that one call tries to own: a lock, a waiter's ticket, or a registration. */
class Claim {
  /** 0: the key is not known to exist. */
  etag = 0;
  /** A write has had an unknown outcome, so the key may exist with another ETag. */
  isInDoubt = false;
  heldUntil = 0;

  /** @param {Client} client @param {string} key @param {number} ttl @param {Buffer} body */
  constructor(client, key, ttl, body) {
    this.client = client;
    this.key = key;
    this.path = `/db/${encodeKey(key)}`;
    this.ttl = ttl;
    this.intervalMs = Math.min(ttl * 1000 / 6, MAX_TIMER_MS);
    this.body = body;
  }

  held() {
    return performance.now() < this.heldUntil;
  }

  /** Returns heldUntil for a request that is sent now. A tenth of the TTL is left for the work to stop. */
  nextLimit() {
    return performance.now() + 0.9 * this.ttl * 1000;
  }

  /**
   * Only the value tells who has the key: after a 504, a 412 may be due to our own write.
   * @param {{status: number, bytes: Uint8Array}} got
   */
  isMine(got) {
    return got.status === 200 && this.body.equals(got.bytes);
  }

  /** @param {AbortSignal} [signal] */
  async create(signal) {
    const options = {headers: {'If-None-Match': '*'}, body: this.body, signal};
    try {
      const got = await this.client.request('PUT', `${this.path}?ttl=${this.ttl}`, options);
      if (got.status === 201) this.etag = revisionOf(got);
    } catch (error) {
      if (error instanceof UnknownOutcome) this.isInDoubt = true;
      throw error;
    }
  }

  /** @param {string} method @param {AbortSignal} [signal] */
  async ifMine(method, signal) {
    const headers = {'If-Match': `"${this.etag}"`}, timeoutMs = Math.min(this.intervalMs, REQUEST_MS);
    return (await this.client.request(method, this.path, {headers, timeoutMs, signal})).status === 204;
  }

  /**
   * Returns the new heldUntil, which is 0 if the key was deleted or replaced.
   * @param {AbortSignal} [signal]
   */
  async renew(signal) {
    const limit = this.nextLimit();
    return await this.ifMine('PATCH', signal) ? limit : 0;
  }

  /**
   * Renews the key until the signal, or until it is lost. A late response does not undo a loss,
   * which the work may have seen.
   * @param {AbortSignal} stop
   */
  async keepRenewing(stop) {
    const continues = () => this.held() && !stop.aborted;
    while (continues()) {
      try {
        const limit = await this.renew();
        if (continues()) this.heldUntil = limit;
        if (continues()) await sleep(this.intervalMs, stop);
      } catch (error) {
        if (error instanceof Unavailable) await backOff(error);
        else this.giveUp(error);
      }
    }
  }

  /** @param {unknown} error one that no caller awaits */
  giveUp(error) {
    console.error(`raftd: ${this.key}: ${Object(error).message}`);
    this.heldUntil = 0;
  }

  /** Renews a lock in the background. Returns a function that releases it, and tells whether it was lost. */
  keepLocked() {
    const stop = new AbortController(), renewals = this.keepRenewing(stop.signal);
    return async () => {
      const hasLapsed = !this.held();
      stop.abort();
      await renewals;
      const wasTaken = await this.unlock();
      this.heldUntil = 0;
      return {isLost: hasLapsed || wasTaken};
    };
  }

  /** Deletes a held key. Returns true if another client had already deleted or replaced it. */
  async unlock() {
    let mayBeDeleted = false;
    while (this.held()) {
      try {
        if (await this.ifMine('DELETE')) return false;
        return !mayBeDeleted && this.held(); // otherwise it may have expired after the work
      } catch (error) {
        if (error instanceof UnknownOutcome) mayBeDeleted = true;
        if (error instanceof Unavailable) await backOff(error);
        else this.giveUp(error);
      }
    }
    return false;
  }

  /** @param {number} etag */
  async deleteRevision(etag) {
    const options = {headers: {'If-Match': `"${etag}"`}, timeoutMs: CLEAN_UP_MS};
    return (await this.client.request('DELETE', this.path, options)).status === 204;
  }

  /** A rate limit can reject a read, but not such a delete, so a known ETag is tried first. */
  async delete() {
    if (this.etag !== 0 && await this.deleteRevision(this.etag)) return;
    const got = await this.client.request('GET', this.path, {timeoutMs: CLEAN_UP_MS});
    if (this.isMine(got)) await this.deleteRevision(revisionOf(got));
  }

  /** Deletes the key if it is ours. If no member can do so, the key expires instead. */
  async abandon() {
    const deadline = performance.now() + CLEAN_UP_MS;
    for (let attempts = 1; this.etag !== 0 || this.isInDoubt; attempts++) {
      try {
        await this.delete();
        this.etag = 0;
        this.isInDoubt = false;
      } catch (error) {
        if (!(error instanceof Unavailable)) return;
        if (attempts <= this.client.members.length) continue;
        if (error instanceof Unreachable || performance.now() >= deadline) return;
        await sleep(CLEAN_UP_PAUSE_MS); // for an election or a rate limit
      }
    }
  }
}

/** Acquires a lock. Tickets only order the fair waiters: the lock's key decides who holds it. */
class Waiter {
  /** @param {Claim} lock @param {{timeout: number, fair: boolean, signal: AbortSignal}} options */
  constructor(lock, {timeout, fair, signal}) {
    this.client = lock.client;
    this.lock = lock;
    this.signal = signal;
    this.deadline = performance.now() + 1000 * timeout;
    this.prefix = `${lock.key}.waiting-`;
    const id = randomBytes(8).toString('hex');
    this.ticket = fair ? new Claim(lock.client, this.prefix + id, lock.ttl, Buffer.from(randomUUID())) : null;
    this.warnsOfNesting = timeout === Infinity;
  }

  isLate() {
    return performance.now() >= this.deadline;
  }

  /** Resolves to a function that releases the lock. After an error, no key of this waiter remains. */
  async hold() {
    try {
      for (;;) {
        await this.acquire();
        const release = this.lock.keepLocked();
        await this.ticket?.abandon(); // this can take long enough to lose the lock
        if (this.lock.held() && !this.signal.aborted) return release;
        await release();
      }
    } catch (error) {
      await Promise.all([this.lock.abandon(), this.ticket?.abandon()]);
      throw error;
    }
  }

  /** The deadline limits the wait for a holder. Every member is tried, even after it. */
  async acquire() {
    let failures = 0;
    for (;;) {
      throwIfCancelled(this.signal);
      try {
        if (await this.isFirst()) await this.take();
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        failures++;
        if (this.isLate() && failures > this.client.members.length)
          throw new LockUnavailable(`${this.lock.key} may be free, but the cluster is unavailable: ${error.message}`);
        await backOff(error, this.signal);
        continue;
      }
      if (this.lock.held()) return;
      if (this.isLate()) throw new LockTimeout(`timed out waiting for ${this.lock.key}`);
      failures = 0;
    }
  }

  /** Returns true if no waiter is ahead, or else false after waiting for the nearest one. */
  async isFirst() {
    if (!this.ticket) return true;
    const tickets = await this.enqueue(this.ticket);
    const place = tickets.map(({key}) => key).indexOf(this.ticket.key);
    this.ticket.etag = tickets[place]?.etag ?? 0;
    if (place < 0) return false;
    if (place === 0) return true;
    const ahead = tickets[place - 1];
    await this.waitForChange(`/db/${encodeKey(ahead.key)}`, ahead.etag);
    return false;
  }

  /**
   * Creates the ticket unless it was in the last listing. Returns all tickets, the oldest first.
   * @param {Claim} ticket
   */
  async enqueue(ticket) {
    try {
      if (ticket.etag === 0) await ticket.create(this.signal);
      const path = `/db/?prefix=${encodeKey(this.prefix)}`;
      const lines = parseListing(await this.client.request('GET', path, {...LISTING, signal: this.signal}));
      return lines.filter(line => line.ttl).map(entryOf)
        .filter(({key}) => /^[0-9a-f]{16}$/.test(key.slice(this.prefix.length)))
        .sort((a, b) => a.etag - b.etag);
    } catch (error) {
      if (!isRejectedWith(403, error)) throw error;
      throw new Rejected(`403: a fair lock needs the permission write:${this.lock.key}`);
    }
  }

  /** Takes the lock if it is free, or else waits until it is. */
  async take() {
    const {lock, signal} = this;
    await lock.create(signal);
    let got = await this.client.request('GET', lock.path, {signal});
    while (got.status === 200 && !lock.isMine(got)) {
      const changed = await this.waitForChange(lock.path, revisionOf(got));
      if (!changed) return;
      got = changed;
    }
    if (got.status !== 200) return;
    lock.etag = revisionOf(got);
    lock.heldUntil = await lock.renew(signal);
  }

  /**
   * Renews the ticket while it waits. Returns null at the deadline, or if the ticket is lost.
   * @param {string} path @param {number} etag
   */
  async waitForChange(path, etag) {
    while (!this.isLate()) {
      throwIfCancelled(this.signal);
      if (this.ticket && await this.ticket.renew(this.signal) === 0) return null;
      const limitMs = Math.min(POLL_MS, this.ticket?.intervalMs ?? POLL_MS, this.deadline - performance.now());
      const waitMs = Math.max(1, Math.ceil(limitMs));
      const got = await longPoll(this.client, path, {etag, waitMs, signal: this.signal});
      if (got.status !== 304) return got;
      this.warnOfNesting();
    }
    return null;
  }

  /** It is no error, because the holder may be an unrelated task. */
  warnOfNesting() {
    if (!this.warnsOfNesting) return;
    if (![...heldHere].some(({key}) => key === this.lock.key)) return;
    console.warn(`raftd: waiting for ${this.lock.key}, which this program holds; a nested withLock waits forever`);
    this.warnsOfNesting = false;
  }
}

/**
 * @typedef {object} LockOptions
 * @property {number | undefined} [timeout] the seconds after which withLock throws LockTimeout
 * @property {boolean | undefined} [fair] wait in the order of arrival
 * @property {string | Uint8Array | undefined} [value] what Client.holder returns, such as the holder's address
 * @property {AbortSignal | undefined} [signal] ends the wait with an AbortError
 */

/**
 * Holds the lock while `work` runs, which must check held() before each step. `fence` is the
 * fencing token, which increases with each holder. The lock is not reentrant.
 * If the lock was lost during the work, it throws LockLost, unless the work has thrown an error.
 * The promise's cancel() ends the wait with Cancelled. Nothing cancels work that has begun.
 * @template T @param {Client} client @param {string} key @param {number} ttl in seconds
 * @param {(lock: {key: string, fence: number, held: () => boolean}) => Promise<T>} work
 * @param {LockOptions} options @returns {Promise<T> & {cancel: () => void}}
 */
export function withLock(client, key, ttl, work, options = {}) {
  const handle = new AbortController();
  async function run() {
    const {timeout = Infinity, fair = false, value = '', signal} = checkObject(options);
    if (typeof work !== 'function') throw wrongType('the work', 'a function');
    checkBoolean(fair, 'fair');
    const lock = new Claim(client, key, checkNumber(ttl, 'ttl', 1, MAX_TTL_SECONDS), lockValueOf(toBytes(value)));
    const cancellation = anyOf(handle.signal, checkSignal(signal), closingOf(client).signal);
    const waiter = new Waiter(lock, {timeout: checkNumber(timeout, 'timeout'), fair, signal: cancellation});
    const release = await waiter.hold();
    let result, isLost;
    heldHere.add(lock);
    try {
      result = await work({key, fence: lock.etag, held: () => lock.held()});
    } finally {
      heldHere.delete(lock);
      ({isLost} = await release());
    }
    if (isLost) throw new LockLost(`the lock ${key} was lost during the work`);
    return result;
  }
  return Object.assign(run(), {cancel: () => cancelCall(handle)});
}

// ---- registrations ----

/** The key of withKeepAlive. Its ETag tells whose it is, because another client may put the same value. */
class Registration extends Claim {
  /** Replaces any existing key, such as that of the program's previous run. */
  async register() {
    const limit = this.nextLimit();
    this.etag = revisionOf(await putWithRetries(this.client, `${this.path}?ttl=${this.ttl}`, this.body));
    this.heldUntil = limit;
  }

  /** Creates the key if it is missing, and holds it again if it is then ours. */
  async restore() {
    await this.create();
    this.heldUntil = await this.renew();
  }

  /** @override */
  async delete() {
    await this.deleteRevision(this.etag);
  }

  /** @param {AbortSignal} stop */
  async keepRegistered(stop) {
    for (;;) {
      await this.keepRenewing(stop);
      if (stop.aborted) return;
      await this.restore().catch(error => this.giveUp(error));
      await sleep(Math.min(this.intervalMs, POLL_MS), stop); // an error that recurs must not cause a busy loop
    }
  }
}

/**
 * Puts the key with a TTL, renews it while `work` runs, and then deletes it unless another client
 * has replaced it. A key that has vanished is created again; until then, held() returns false.
 * @template T @param {Client} client @param {string} key @param {string | Uint8Array} value
 * @param {number} ttl in seconds
 * @param {(registration: {key: string, held: () => boolean}) => Promise<T>} work @returns {Promise<T>}
 */
export async function withKeepAlive(client, key, value, ttl, work) {
  if (typeof work !== 'function') throw wrongType('the work', 'a function');
  const registration = new Registration(client, key, checkTtl(ttl), toBytes(value));
  await registration.register();
  const stop = new AbortController(), renewals = registration.keepRegistered(stop.signal);
  try {
    return await work({key, held: () => registration.held()});
  } finally {
    stop.abort();
    await renewals;
    registration.heldUntil = 0;
    await registration.abandon();
  }
}
