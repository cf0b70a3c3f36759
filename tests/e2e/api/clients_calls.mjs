// For clients.sh: scenarios for the JavaScript module. The argument names one.
// @ts-nocheck
import assert from 'node:assert/strict';
import {Buffer} from 'node:buffer';
import {execFileSync, spawn} from 'node:child_process';
import {generateKeyPairSync} from 'node:crypto';
import {channel} from 'node:diagnostics_channel';
import dns from 'node:dns';
import {getEventListeners, once} from 'node:events';
import {copyFileSync, existsSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import * as net from 'node:net';
import process, {argv, env, execPath} from 'node:process';
import {setTimeout as sleep} from 'node:timers/promises';
import {inspect} from 'node:util';
import {setFlagsFromString} from 'node:v8';
import {runInNewContext} from 'node:vm';
import * as raftd from './raftd_client.mjs';

const MEMBERS = env.MEMBERS.split(' '), DIRECTORY = process.cwd();
const connect = (members, options) => new raftd.Client(members, env.API_TOKEN, {ca: env.CA, timeout: 300, ...options});
const client = connect(MEMBERS);

const sent = [], requestStarts = channel('http.client.request.start');
requestStarts.subscribe(({request}) => sent.push({line: `${request.method} ${request.path}`, socket: request.socket}));
const countConnections = () => new Set(sent.map(({socket}) => socket)).size;
const countSent = pattern => sent.filter(({line}) => pattern.test(line)).length;
const countChecks = () => countSent(/^GET \/livez/);

const times = (length, make) => Array.from({length}, (_, i) => make(i));
const sorted = numbers => [...numbers].sort((a, b) => a - b);
const fenceOf = (key, options, by = client) => raftd.withLock(by, key, 900, lock => lock.fence, options);
const expiryOf = async key => JSON.parse((await client.request('GET', `/ttl/${key}`)).body);

async function waitUntil(condition) {
  const deadline = performance.now() + 120000;
  while (!await condition()) {
    assert(performance.now() < deadline, String(condition));
    await sleep(10);
  }
}

/** Starts a mock server, and returns its URL. */
async function serve(handler, tlsOptions) {
  const server = (tlsOptions ? https : http).createServer(tlsOptions ?? {}, handler);
  await once(server.on('connection', socket => socket.unref()).listen(0, '127.0.0.1'), 'listening');
  return `${tlsOptions ? 'https' : 'http'}://127.0.0.1:${server.unref().address().port}`;
}

async function keys() {
  for (const key of ['..', 'js/é +%2F?#&/../x']) {
    for (const value of ['', new Uint8Array([255, 0, 10]), '\ufeffé\u2028\r\n'.repeat(100000)]) {
      const etag = await client.put(key, value, {etag: 0, ttl: 900});
      for (const entry of [await client.get(key), (await client.list(key))[0]])
        assert(entry.key === key && entry.etag === etag && Buffer.from(value).equals(entry.value));
      assert.deepEqual(await client.list(key, {after: key}), []);
      await assert.rejects(client.transaction([{key: 'js/never', value: '1'}, {key, etag: 0}]), raftd.Conflict);
      await assert.rejects(client.delete(key, {etag: 1}), raftd.Conflict);
      await assert.rejects(client.increment(key), RangeError);
      assert(await client.delete(key, {etag}) && !await client.delete(key));
    }
  }
  assert.equal(await client.get('js/never'), null);
  await assert.rejects(client.put('js/large', new Uint8Array(5000000)), raftd.Rejected);
  const second = () => raftd.withLock(client, 'js/lock', 30, assert.fail, {timeout: 0.2});
  await raftd.withLock(client, 'js/lock', 900, () => assert.rejects(second, raftd.LockTimeout), {timeout: 0});
  await assert.rejects(new raftd.Client([env.CLOSED], '', {timeout: 0}).put('js/never', '1'), raftd.NotApplied);
}

/** The proxy applies the first write of each key, and then fails. */
async function reportsUnknownOutcomes(prefix, expected) {
  await assert.rejects(client.put(`${prefix}/put`, '1'), expected);
  await assert.rejects(client.put(`${prefix}/overtaken`, 'older'), expected);
  assert.equal((await client.get(`${prefix}/overtaken`)).text, 'newer');
  for (const retryProxyErrors of [false, true]) {
    const key = `${prefix}/counter-${retryProxyErrors}`;
    await assert.rejects(connect(MEMBERS, {retryProxyErrors}).increment(key, 5), expected);
    assert.equal(await client.increment(key), 6);
  }
}

const lost = () => reportsUnknownOutcomes('js/lost', raftd.UnknownOutcome);

async function count() {
  while (!existsSync('stop')) {
    try {
      console.log(String(await client.increment('counter')));
    } catch (error) {
      assert(error instanceof raftd.UnknownOutcome, error);
      console.log('unknown');
    }
  }
}

async function proxy503() {
  await reportsUnknownOutcomes('js/503', /UnknownOutcome.*503/);
  const repeating = connect(MEMBERS, {retryProxyErrors: true});
  assert.equal(await repeating.put('js/503/repeated', '1'), (await client.get('js/503/repeated')).etag);
  await assert.rejects(repeating.put('js/503/conditional', '1', {etag: 0}), /UnknownOutcome.*503/);
  assert(await fenceOf('js/503/lock', {timeout: 0}));
  assert(await fenceOf('js/503/lock-fair', {fair: true}));
  assert.deepEqual(await client.list('js/503/lock'), []);
}

async function shared() {
  const inside = new Set();
  await Promise.all(times(12, i => raftd.withLock(client, 'js/shared', 900, async lock => {
    assert.equal(inside.add(lock).size, 1);
    assert.equal((await client.get(lock.key)).etag, lock.fence);
    inside.delete(lock);
  }, {fair: i % 2 === 0})));
}

async function tryLock() {
  for (const fair of [false, true])
    assert(await fenceOf('js/try', {timeout: 0, fair}, connect([env.CLOSED, ...MEMBERS])));
  await assert.rejects(fenceOf('js/try', {timeout: 0}, connect([env.CLOSED])), /LockTimeout.*unavailable/);

  // A caller that gives up deletes the key that it has created.
  class CannotRenew extends raftd.Client {
    async request(method, ...rest) {
      if (method === 'PATCH') throw new raftd.NotApplied('injected');
      return super.request(method, ...rest);
    }
  }
  const failing = new CannotRenew([MEMBERS[0]], env.API_TOKEN, {ca: env.CA});
  await assert.rejects(fenceOf('js/try', {timeout: 0}, failing), raftd.LockTimeout);
  assert.equal(await client.get('js/try'), null);
}

async function fair() {
  const key = 'js/fair', prefix = `${key}.waiting-`, waiters = [], warnings = [];
  const tickets = async () => (await client.list(prefix)).sort((a, b) => a.etag - b.etag);
  console.warn = text => warnings.push(text);
  const reader = new raftd.Client(MEMBERS, undefined, {ca: env.CA, cert: env.READER_CERT});
  await assert.rejects(fenceOf(key, {fair: true}, reader), /the permission write:js\/fair$/);

  await raftd.withLock(client, key, 900, async () => {
    await assert.rejects(fenceOf(key, {fair: true, timeout: 0.1}), raftd.LockTimeout);
    assert.deepEqual(await tickets(), []);
    while (waiters.length < 6) {
      waiters.push(fenceOf(key, {fair: true}));
      await waitUntil(async () => (await tickets()).length === waiters.length);
    }
    await client.delete((await tickets()).pop().key); // a waiter that loses its ticket queues again
  });
  const fences = await Promise.all(waiters);
  assert.deepEqual(fences, sorted(fences));
  assert.deepEqual(await tickets(), []);

  await raftd.withLock(client, key, 900, async () => {
    sent.length = 0;
    waiters.push(raftd.withLock(client, key, 2, () => {}, {fair: true}));
    await waitUntil(() => countSent(/^PATCH .*waiting-/) >= 2);
    await waitUntil(() => warnings.some(text => text.includes('nested')));
  });
  await waiters.pop();

  const dead = prefix + 'd'.repeat(16);
  await client.put(dead, '', {ttl: 1});
  await client.put(prefix + '0'.repeat(16), 'no ticket, because it has no TTL');
  await client.put(`${prefix}room`, 'no ticket, because of its name', {ttl: 900});
  await raftd.withLock(client, key, 900, async () => {
    assert.equal(await client.get(dead), null);
    assert.equal((await tickets()).length, 2);
  }, {fair: true});
}

/** Returns a client whose requests pass through `intercept(method, send)`. */
function intercepted(intercept) {
  class Intercepted extends raftd.Client {
    request(method, ...rest) {
      return intercept(method, () => super.request(method, ...rest));
    }
  }
  return new Intercepted(MEMBERS, env.API_TOKEN, {ca: env.CA, timeout: 300});
}

/** Returns a client that loses the response to the next request with this method after `losesNext`. */
function lossy() {
  let doomed;
  const by = intercepted(async (method, send) => {
    const got = await send();
    if (method !== doomed) return got;
    doomed = undefined;
    throw new raftd.UnknownOutcome('injected');
  });
  return Object.assign(by, {losesNext: method => { doomed = method; }});
}

/** The response to a renewal arrives after held() has returned false. */
async function staysLost(key) {
  const lapse = Promise.withResolvers(), answer = Promise.withResolvers();
  let isWorking = false;
  const delayed = intercepted(async (method, send) => {
    if (method !== 'PATCH' || !isWorking) return send();
    await lapse.promise;
    answer.resolve();
    return {status: 204};
  });
  await assert.rejects(raftd.withLock(delayed, key, 2, async lock => {
    isWorking = true;
    await waitUntil(() => !lock.held());
    lapse.resolve();
    await Promise.race([answer.promise, sleep(1000)]); // on a slow machine, no renewal may be pending
    await sleep(0);
    assert(!lock.held());
  }), raftd.LockLost);
}

async function lockLost() {
  const key = 'js/lock-lost', failure = new Error('of the work');
  await assert.rejects(raftd.withLock(client, key, 900, () => client.delete(key)), /^LockLost.*js\/lock-lost/);
  await assert.rejects(raftd.withLock(client, key, 2, async lock => {
    await client.put(key, 'another holder');
    await waitUntil(() => !lock.held());
  }), raftd.LockLost);
  assert(await client.delete(key));
  await assert.rejects(raftd.withLock(client, key, 900, async () => {
    await client.delete(key);
    throw failure;
  }), error => error === failure);

  // A repeated release does not find the key, but that is no loss.
  const by = lossy();
  by.losesNext('DELETE');
  assert(await fenceOf(key, {}, by));
  await staysLost(key);
}

async function keepAlive() {
  const key = 'js/service', failure = new Error('of the work'), by = lossy();
  const etagOf = async () => (await client.get(key))?.etag;
  await client.put(key, 'of the previous run', {ttl: 900});
  const ended = await raftd.withKeepAlive(client, key, 'alpha:80', 900, async registration => {
    assert.deepEqual([(await client.get(key)).text, (await expiryOf(key)).ttl], ['alpha:80', 900]);
    assert(registration.key === key && registration.held());
    return registration;
  });
  assert.deepEqual([ended.held(), await client.get(key)], [false, null]);
  await assert.rejects(raftd.withKeepAlive(client, key, '', 900, () => Promise.reject(failure)), failure);
  assert.equal(await client.get(key), null);

  await raftd.withKeepAlive(client, key, 'same', 900, () => client.put(key, 'same'));
  assert(await client.delete(key), "another client's key remains");

  await raftd.withKeepAlive(by, key, 'same', 2, async ({held}) => {
    sent.length = 0;
    await waitUntil(() => countSent(/^PATCH .*service/) >= 3);
    await client.delete(key);
    await waitUntil(etagOf);

    const other = await client.put(key, 'same');
    await waitUntil(() => !held());
    sent.length = 0;
    await waitUntil(() => countSent(/^PUT .*service/) >= 3);
    assert.deepEqual([held(), await etagOf()], [false, other]);
    await client.delete(key);
    await waitUntil(held);
  });
  assert.equal(await client.get(key), null);

  // If the response to its creation is lost, the key expires and is created again.
  await raftd.withKeepAlive(by, key, 'same', 3, async ({held}) => {
    by.losesNext('PUT');
    await client.delete(key);
    await waitUntil(etagOf);
    const etag = await etagOf();
    await waitUntil(held);
    assert(await etagOf() > etag);
  });
  assert.equal(await client.get(key), null);

  await adoptsNothing(key, 1);
  await adoptsNothing(key, Infinity);
  await survivesOutage(key, raftd.NotApplied);
  await survivesOutage(key, raftd.Rejected);
  const dead = connect([env.CLOSED], {timeout: 0});
  await assert.rejects(raftd.withKeepAlive(dead, key, '', 9, assert.fail), raftd.NotApplied);
}

/** Another instance puts the same value, and the responses to the next creations are lost. */
async function adoptsNothing(key, losses) {
  let refusals = 0;
  const by = intercepted(async (method, send) => {
    const got = await send();
    if (method !== 'PUT' || got.status !== 412) return got;
    refusals++;
    if (refusals <= losses) throw new raftd.UnknownOutcome('injected');
    return got;
  });
  const etag = await raftd.withKeepAlive(by, key, 'same', 3, async ({held}) => {
    const successor = await client.put(key, 'same');
    await waitUntil(() => refusals >= 3);
    assert(!held());
    return successor;
  });
  assert(await client.delete(key, {etag}));
}

/** All requests fail until the key has expired. */
async function survivesOutage(key, Failure) {
  let isCutOff = false;
  const by = intercepted((method, send) => isCutOff ? Promise.reject(new Failure('injected')) : send());
  await raftd.withKeepAlive(by, key, 'alpha:80', 2, async ({held}) => {
    isCutOff = true;
    await waitUntil(async () => await client.get(key) === null);
    assert(!held());
    isCutOff = false;
    await waitUntil(async () => held() && (await client.get(key))?.text === 'alpha:80');
  });
}

async function connections() {
  for (let i = 0; i < 250; i++) {
    const etag = await client.put('js/kept', '1');
    assert.equal((await client.get('js/kept')).etag, etag);
    assert(await client.delete('js/kept'));
    assert.deepEqual(await client.list('js/kept'), []);
  }
  const opened = countConnections();
  assert(opened <= 3, `${opened} connections`);
  assert(countChecks() < 100, `a busy client has checked its connection ${countChecks()} times`);
  client.close();
  await client.get('js/kept');
  assert.equal(countConnections(), opened + 1);

  const answered = new Set();
  const dropped = connect([await serve(({socket, url}, response) => {
    if (answered.has(socket) && url !== '/livez') return socket.destroy();
    answered.add(socket);
    response.writeHead(204).end();
  })]);
  for (let i = 0; i < 2; i++) assert.equal((await dropped.request('GET', '/')).status, 204);
  await assert.rejects(dropped.delete('key'), raftd.UnknownOutcome);

  // The client's event loop has not yet seen this close.
  await dropped.request('GET', '/');
  for (const socket of answered) socket.destroy();
  assert.equal((await dropped.request('DELETE', '/')).status, 204);
}

async function countsConcurrently() {
  const length = Number(env.INCREMENTS ?? 1000);
  const numbers = await Promise.all(times(length, () => client.increment('js/burst', 2)));
  assert.deepEqual(sorted(numbers), times(length, i => 2 * i + 2));
  assert.equal(await client.increment('js/burst', -2 * length - 1), -1);
}

async function refusesIncrements() {
  for (const value of ['no number', String(2n ** 63n - 1n)]) {
    await client.put('js/refused', value);
    await assert.rejects(client.increment('js/refused'), RangeError);
    assert.equal((await client.get('js/refused')).text, value);
  }
  for (const sign of [1, -1]) {
    const key = `js/unsafe${sign}`, limit = sign * Number.MAX_SAFE_INTEGER, beyond = BigInt(sign) * (2n ** 53n + 1n);
    assert.equal(await client.increment(key, limit), limit);
    await assert.rejects(client.increment(key, 2 * sign), new RegExp(`^RangeError.* was applied.* ${beyond},`));
  }
}

/** The mock responds as a member of release 0.9.0, one in a mixed cluster, and another program. */
async function namesOldServers() {
  for (const [status, headers, body, expected] of [
    [400, {}, 'raftd: unknown parameter "increment": this request takes ttl\n', /^Rejected.*upgrade all servers/],
    [409, {'Raftd-Cause': 'old_format'}, '', /^Rejected.*upgrade all servers/],
    [200, {}, '', raftd.UnknownOutcome],
  ]) {
    const url = await serve((request, response) => response.writeHead(status, headers).end(body));
    await assert.rejects(connect([url]).increment('key'), expected);
  }
}

async function counters() {
  await countsConcurrently();
  await refusesIncrements();
  await namesOldServers();
}

async function counterTtl() {
  assert.equal(await client.increment('js/permanent'), 1);
  assert.equal(await client.increment('js/permanent', 1, {ttl: 900}), 2);
  assert.equal((await expiryOf('js/permanent')).ttl, null);

  assert.equal(await client.increment('js/ttl', 1, {ttl: 900}), 1);
  for (const options of [{}, {ttl: 5000}]) {
    await client.increment('js/ttl', 1, options);
    const leftMs = (await expiryOf('js/ttl')).left_ms;
    assert(leftMs > 500000 && leftMs <= 900000, `${leftMs} ms are left`);
  }

  await client.increment('js/busy', 1, {ttl: 1});
  await waitUntil(async () => await client.increment('js/busy', 1, {ttl: 1}) === 1); // it expires while it changes
}

async function types() {
  for (const call of [
    ...[['a', 'b'], [256], new Uint16Array(1), 2, {}, null, undefined].map(value => () => client.put('k', value)),
    ...[1, '1', [1], {etag: true}, {etag: NaN}].map(options => () => client.delete('k', options)),
    ...[60, {ttl: 'soon'}, {ttl: 1.5}].map(options => () => client.put('k', '', options)),
    ...[{body: {a: 1}}, {headers: {a: '\n'}}, {timeoutMs: -1}].map(bad => () => client.request('PUT', '/db/k', bad)),
    () => client.get(1), () => client.list({limit: 1}), () => client.watch('k', 'now').next(),
    () => client.transaction({key: 'k'}), () => client.transaction([{key: 'k', delete: 'no'}]),
    () => client.increment('k', 0.5), () => client.increment('k', {ttl: 1}), () => client.increment('k', 1, {ttl: 0}),
    () => raftd.withLock(client, 'k', 30), () => fenceOf('k', 5), () => fenceOf('k', {timeout: 'soon'}),
    () => fenceOf('k', {value: 7}), () => fenceOf('k', {signal: 'stop'}), () => client.watchHolder('').next(),
    ...[new ArrayBuffer(1), [97], new Date(0)].map(value => () => client.put('k', value)),
    ...[null, false, {ttl: null}, {ttl: NaN}, {ttl: '60'}, {etag: '1'}].map(bad => () => client.put('k', '', bad)),
    ...['1', 1n, true, 2 ** 53].map(by => () => client.increment('k', by)),
    () => client.list(1), () => fenceOf('k', {fair: 1}), async () => connect(MEMBERS, {timeout: NaN}),
    async () => connect(MEMBERS, {retryProxyErrors: 'false'}),
    () => raftd.withKeepAlive(client, 'k', 'v', 30), () => raftd.withKeepAlive(client, 'k', 30, 'v', assert.fail),
    ...[1.5, 0].map(ttl => () => raftd.withKeepAlive(client, 'k', 'v', ttl, assert.fail)),
    async () => connect(MEMBERS[0]), async () => connect(MEMBERS, {key: env.CA}),
    async () => connect(MEMBERS, {cert: env.CA}), async () => connect(MEMBERS, {ca: argv[1]}),
  ]) await assert.rejects(call, /^(TypeError|RangeError)/, String(call));
  assert.equal(sent.length, 0);

  const {buffer} = new TextEncoder().encode('ab');
  for (const body of ['é', 42, null, buffer, new DataView(buffer, 1), new Blob(['ab']), new URLSearchParams('a=b')]) {
    await client.request('PUT', '/db/js/types', {body});
    assert.equal((await client.get('js/types')).text, await new Response(body).text());
  }
  await client.request('PUT', '/db/js/types', {headers: {'Transfer-Encoding': 'chunked'}, body: 'ab'});
  assert.equal((await client.get('js/types')).text, 'ab');
}

async function tls() {
  const withoutToken = options => new raftd.Client(MEMBERS, undefined, {ca: env.CA, timeout: 9000, ...options});
  assert(await withoutToken({cert: env.CERT}).put('js/tls', '1'));
  assert(await withoutToken({cert: readFileSync(env.CERT), key: env.CERT}).get('js/tls'));
  const wrongCa = connect([...MEMBERS, env.CLOSED], {ca: env.OTHER_CA, timeout: 9000});
  await Promise.all([wrongCa.put('js/tls', '2'), wrongCa.increment('js/tls')]
    .map(call => assert.rejects(call, /NotApplied.*not trusted.*option ca/)));
  await assert.rejects(withoutToken({cert: env.OTHER_CERT}).put('js/tls', '2'), /client certificate/);

  const pem = readFileSync(env.OTHER_CERT), untrusted = await serve(assert.fail, {cert: pem, key: pem});
  assert.equal((await connect([untrusted, ...MEMBERS]).get('js/tls')).text, '1');
}

/** The reader's certificate may not write, so a put shows which certificate is in use. */
async function reloadsCertificates() {
  const files = {ca: 'mjs-ca.pem', cert: 'mjs-cert.pem', key: 'mjs-key.pem'}, warnings = [];
  console.warn = text => warnings.push(text);
  copyFileSync(env.OTHER_CA, files.ca);
  for (const file of [files.cert, files.key]) copyFileSync(env.READER_CERT, file);
  const renewed = new raftd.Client(MEMBERS, undefined, {...files, timeout: 300});
  function put() {
    renewed.close();
    return renewed.put('js/renewed', '1');
  }
  await assert.rejects(put, raftd.Untrusted);
  copyFileSync(env.CA, files.ca);
  await assert.rejects(put, /^Rejected: 403/);
  copyFileSync(env.CERT, files.cert);
  await assert.rejects(put, /^Rejected: 403/); // the key is still the old one
  copyFileSync(env.CERT, files.key);
  assert(await put());

  const ca = readFileSync(env.CA, 'utf8'), otherCa = readFileSync(env.OTHER_CA, 'utf8');
  const otherKind = generateKeyPairSync('ed448').privateKey.export({type: 'pkcs8', format: 'pem'});
  for (const [file, contents] of [
    ...['', null, ca.slice(0, -100), otherCa + ca.slice(0, -100)].map(text => [files.ca, text]),
    [files.cert, ''], [files.key, null], [files.key, otherKind],
  ]) {
    const complete = readFileSync(file);
    warnings.length = 0;
    if (contents === null) rmSync(file);
    else writeFileSync(file, contents);
    assert(await put() && await put());
    assert.equal(warnings.filter(text => text.includes('previous certificates')).length, 1);
    writeFileSync(file, complete);
    assert(await put());
  }

  process.chdir('/');
  copyFileSync(`${DIRECTORY}/${env.OTHER_CA}`, `${DIRECTORY}/${files.ca}`);
  await assert.rejects(put, raftd.Untrusted);
  process.chdir(DIRECTORY);
}

/** Connections that stay in use also move to a new certificate, and lose no write. */
async function renewsBusyConnections() {
  const cert = 'mjs-busy.pem', key = 'js/renewed-busy';
  copyFileSync(env.CERT, cert);
  const busy = new raftd.Client(MEMBERS, undefined, {ca: env.CA, cert, timeout: 300});
  let count = 0;
  const refusals = times(4, () => assert.rejects(waitUntil(async () => {
    await busy.increment(key);
    count++;
  }), /^Rejected: 403/));
  await waitUntil(() => count >= 20);
  copyFileSync(env.READER_CERT, cert);
  await Promise.all(refusals);
  assert.equal((await client.get(key)).text, String(count));
}

const withTokenFile = (tokenFile, options) =>
  new raftd.Client(MEMBERS, undefined, {ca: env.CA, timeout: 300, tokenFile, ...options});

async function reloadsToken() {
  const file = 'mjs-token', wrong = '0'.repeat(64), utf16 = Buffer.from(`\ufeff${env.API_TOKEN}\r\n`, 'utf16le');
  function withWrongToken(options) {
    writeFileSync(file, wrong);
    return withTokenFile(file, options);
  }
  await assert.rejects(withWrongToken().get('js/token'), /^Rejected: 401/);
  for (const [contents, call] of [
    [env.API_TOKEN, by => Promise.all(times(5, () => by.put('js/token', '1')))],
    [`\ufeff ${env.API_TOKEN} a comment\n`, by => fenceOf('js/token-lock', {}, by)],
    [utf16, by => by.watch('js/token').next().finally(() => by.close(CANCEL))],
    [Buffer.from(utf16).swap16(), by => by.request('GET', '/db/js/token')],
  ]) {
    const rotated = withWrongToken();
    writeFileSync(file, contents);
    assert(await call(rotated));
  }

  const patient = withWrongToken(), impatient = withWrongToken({timeout: 0});
  writeFileSync(file, env.API_TOKEN.slice(0, 32));
  const [waiting] = await started(/^GET .*token/, () => patient.get('js/token'));
  await assert.rejects(impatient.get('js/token'), /^Rejected: 401.*tokenFile/);
  writeFileSync(file, env.API_TOKEN);
  assert(await waiting);

  execFileSync('mkfifo', ['mjs-pipe']);
  spawn('sh', ['-c', `echo ${wrong} >mjs-pipe`]);
  await assert.rejects(withTokenFile('mjs-pipe').get('js/token'), /^Rejected: 401/); // a second read would block
}

async function printsNoSecret() {
  const token = env.API_TOKEN, pem = readFileSync(env.CERT, 'utf8'), keyLine = pem.match(/PRIVATE KEY-----\n(.*)/)[1];
  writeFileSync('mjs-secret', token);
  writeFileSync('mjs-no-token', `${token}0`);
  const printed = [connect(MEMBERS, {cert: pem}), withTokenFile('mjs-secret')];
  for (const each of printed) await each.get('js/secret');
  for (const call of [
    () => withTokenFile(token), () => withTokenFile('mjs-no-token'), () => connect(MEMBERS, {tokenFile: 'mjs-secret'}),
    () => connect(MEMBERS, {cert: env.CERT, key: keyLine}), () => connect(MEMBERS, {cert: [keyLine]}),
    () => new raftd.Client(MEMBERS, undefined, token), () => new raftd.Client(MEMBERS, `${token}\0`),
    () => connect([`https://:${token}@localhost:1`]), () => connect([`https://${token}@localhost:1`]),
    () => connect([`https://user:${token}@`]), () => connect([env.CLOSED], {timeout: 0}).put('js/secret', '1'),
  ]) printed.push(await Promise.try(call).then(() => assert.fail(String(call)), error => error));
  for (const each of printed) {
    const text = inspect(each, {depth: null, showHidden: true}) + JSON.stringify(each);
    assert(!text.includes(token.slice(0, 32)) && !text.includes(keyLine.slice(0, 40)), text);
  }
  assert.equal(client.headers.Authorization, `Bearer ${token}`);
}

async function credentials() {
  await reloadsToken();
  await printsNoSecret();
  await renewsBusyConnections();
  await reloadsCertificates();
}

/** A connection that has died while it was idle does not make the outcome of a write unknown. */
async function idle() {
  const used = new Set(), writes = [];
  let dead = new Set(), fail = socket => socket.destroy();
  async function pause() {
    await sleep(120);
    dead = new Set(used);
  }
  const mocked = connect([await serve(({socket, method}, response) => {
    if (dead.has(socket)) return fail(socket);
    used.add(socket);
    if (method !== 'GET') writes.push(method);
    response.writeHead(204).end();
  })]);
  for (const [method, body] of [['PUT', '1'], ['POST', '2'], ['DELETE']]) {
    mocked.close();
    await mocked.request('GET', '/');
    await pause();
    assert.equal((await mocked.request(method, '/db/key', {body})).status, 204);
  }
  fail = () => {};
  await pause();
  await assert.rejects(mocked.request('DELETE', '/db/key', {timeoutMs: 200}), raftd.NotApplied);
  assert.deepEqual(writes, ['PUT', 'POST', 'DELETE']);

  // A living connection is kept, even if the response arrives before TLS reports the request as
  // written. A process that is descheduled just after the check rightly takes a new connection.
  requestStarts.subscribe(({request}) => {
    if (request.path === '/livez') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  });
  await waitUntil(async () => {
    client.close();
    await client.put('js/idle', '1');
    await pause();
    sent.length = 0;
    assert(await client.delete('js/idle'));
    assert.equal(sent[0].line, 'GET /livez');
    return countConnections() === 1;
  });
}

const ENDED = {value: undefined, done: true}, CANCEL = {cancel: true};
const isAbort = error => error.name === 'AbortError' && error.code === 'ABORT_ERR' && error.cause === 'why';

/** Starts a call, and returns its promise in an array once it has sent a matching request. */
async function started(pattern, call) {
  const before = countSent(pattern), promise = call();
  await waitUntil(() => countSent(pattern) > before);
  return [promise];
}

async function cancelsWatches() {
  for (const watch of [options => client.watch('js/cancel/w', null, options),
    options => client.watchHolder('js/cancel/w', options)]) {
    for (const end of [updates => updates.return(), () => client.close(CANCEL)]) {
      for (const isPending of [true, false]) {
        const updates = watch();
        assert(!(await updates.next()).done);
        const pending = isPending && updates.next();
        await end(updates);
        assert.deepEqual(await (pending || updates.next()), ENDED);
      }
      const unstarted = watch();
      await end(unstarted);
      assert.deepEqual(await unstarted.next(), ENDED);
    }
    const controller = new AbortController(), {signal} = controller, updates = watch({signal});
    await updates.next();
    const pending = updates.next();
    client.close(); // by default, this does not end the watch
    controller.abort('why');
    await assert.rejects(pending, isAbort);
    await assert.rejects(watch({signal}).next(), isAbort);
  }
}

async function cancelsWaiters() {
  const key = 'js/cancel/held', {signal} = new AbortController();
  await raftd.withLock(client, key, 900, async lock => {
    for (const fair of [false, true]) {
      for (const [end, expected] of [[waiter => waiter.cancel(), raftd.Cancelled],
        [() => client.close(CANCEL), raftd.Cancelled],
        [(_, controller) => controller.abort('why'), isAbort]]) {
        const controller = new AbortController();
        const [waiter] = await started(/held\?wait/, () => fenceOf(key, {fair, signal: controller.signal}));
        end(waiter, controller);
        await assert.rejects(waiter, expected);
        assert.deepEqual((await client.list(key)).map(({etag}) => etag), [lock.fence]);
      }
    }
    assert(lock.held());
  }, {signal});
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
}

/** Cancels shortly after each request of an acquisition in turn. */
async function cancelsAnywhere(key, fair) {
  const own = connect(MEMBERS), outcomes = new Set();
  let waiter, left;
  function countDown({request}) {
    if (!request.path.includes(encodeURIComponent(key)) || left-- !== 0) return;
    const target = waiter, cancel = Math.random() < 0.5 ? () => target.cancel() : () => own.close(CANCEL);
    if (Math.random() < 0.5) queueMicrotask(cancel);
    else setTimeout(cancel, 3 * Math.random());
  }
  requestStarts.subscribe(countDown);
  for (let round = 0; round < Number(env.CANCEL_ROUNDS ?? 24); round++) {
    let hasRun = false;
    left = round % 12;
    waiter = raftd.withLock(own, key, 900, () => { hasRun = true; }, {fair});
    const error = await waiter.catch(error => error);
    left = -1;
    assert(hasRun ? !error : error instanceof raftd.Cancelled, error);
    assert.deepEqual(await client.list(key), []);
    outcomes.add(hasRun);
    await sleep(4); // a late close() must not reach the next round
  }
  assert(outcomes.has(false));
}

/** Runs in its own process, which must end after close(), although no member answers. */
async function closes() {
  const silent = connect([await serve(() => {})]), dead = connect([env.CLOSED]);
  const watches = [silent, dead].flatMap(by => [by.watch('').next(), by.watchHolder('key').next()]);
  const calls = [silent.request('GET', '/db/key?wait=10m', {timeoutMs: 900000}), fenceOf('key', {}, dead)];
  await waitUntil(() => sent.filter(({socket}) => socket?.bytesWritten).length >= 3);
  for (const each of [silent, dead]) each.close(CANCEL);
  await Promise.all(calls.map(call => assert.rejects(call, raftd.Cancelled)));
  for (const watch of watches) assert.deepEqual(await watch, ENDED);
  await waitUntil(() => sent.every(({socket}) => socket?.destroyed ?? true));
}

/** Runs in its own process. A signal that outlives its calls must not retain anything of them. */
async function forgetsWaits() {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc'), {signal} = new AbortController(), {any} = AbortSignal, combined = [];
  AbortSignal.any = signals => {
    combined.push(new WeakRef(any(signals)));
    return combined.at(-1).deref();
  };
  async function wait(key) {
    await fenceOf(key, {fair: true, signal});
    await client.request('GET', `/db/${key}?wait=1ms`, {headers: {'If-None-Match': '"0"'}, signal});
    for await (const update of client.watch(key, null, {signal})) if (update.reset) break;
  }
  await Promise.all(times(40, i => wait(`js/forgets/${i}/key`))); // more than can connect at once
  assert.equal(combined.length, 3 * 40);
  client.close();
  sent.length = 0;
  await waitUntil(() => {
    collectGarbage();
    return combined.every(reference => reference.deref() === undefined);
  });
  assert(!signal.aborted);
}

async function runsAlone(scenario) {
  const [status] = await once(spawn(execPath, [argv[1], scenario], {stdio: 'inherit'}), 'exit');
  assert.equal(status, 0);
}

async function cancel() {
  await Promise.all([runsAlone('closes'), runsAlone('forgets_waits'), cancelsWatches().then(cancelsWaiters),
    cancelsAnywhere('js/cancel/plain', false), cancelsAnywhere('js/cancel/fair', true)]);
}

async function election() {
  const key = 'js/leader', holders = client.watchHolder(key), next = async () => (await holders.next()).value;
  assert.deepEqual([await client.holder(key), await next()], [null, null]);
  for (const value of ['alpha:80', 'two\nlines\n', new Uint8Array([255, 0]), undefined]) {
    const change = next();
    await raftd.withLock(client, key, 900, async ({fence}) => {
      for (const holder of [await change, await client.holder(key)])
        assert(holder.fence === fence && Buffer.from(value ?? '').equals(holder.value));
      assert.equal((await client.holder(key)).text, Buffer.from(value ?? '').toString());
      const stored = (await client.get(key)).text;
      assert.equal(stored.replace(/[-0-9a-f]{36}$/, ''), value ? `${Buffer.from(value)}\n` : '');
    }, {value, fair: true});
    assert.equal(await next(), null);
  }

  const fence = await client.put(key, 'a holder of another kind\n', {ttl: 900}), other = await next();
  assert.deepEqual([other.text, other.fence], ['a holder of another kind\n', fence]);
  const change = next();
  await client.request('PATCH', `/db/${key}`);
  await assert.rejects(fenceOf(key, {fair: true, timeout: 0.05}), raftd.LockTimeout);
  await client.delete(key);
  assert.equal(await change, null);
  await holders.return();
}

/** A member sheds waiting requests with 503, and refuses a put below a full prefix with 507. */
async function survivesRefusals() {
  const responses = [];
  const mocked = connect([await serve(({url}, response) => {
    const [status, body, etag = 0] = url === '/livez' ? [200] : responses.shift();
    response.writeHead(status, {'Raftd-Term': 1, ETag: `"${etag}"`}).end(body);
  })]);
  responses.push([200, '{"revision":1}\n{"error":"shed"}\n'], [503], [200, '{"key":"k","value":""}\n{"revision":2}\n']);
  const updates = mocked.watch('');
  for (const reset of [true, false]) assert.equal((await updates.next()).value.reset, reset);
  await updates.return();

  responses.push([404], [503], [404], [200, 'first', 3], [304], [200, 'second', 4]);
  const holders = mocked.watchHolder('k');
  for (const fence of [undefined, 3, 4]) assert.equal((await holders.next()).value?.fence, fence);
  await holders.return();

  responses.push([412], [200, 'other', 5], [503], [507], [507], [507]);
  for (const call of [() => fenceOf('k', {}, mocked), () => mocked.put('k', ''), () => mocked.increment('k')])
    await assert.rejects(call, /^Rejected: 507/);
  assert.deepEqual(responses, []);
}

/** The server never completes a handshake. */
async function limitsHandshakes() {
  const accepted = [], server = net.createServer(socket => accepted.push(socket.unref().resume()));
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const stuck = connect([`https://127.0.0.1:${server.address().port}`]);
  const calls = times(300, () => assert.rejects(stuck.request('PUT', '/db/key'), raftd.NotApplied));
  await waitUntil(() => accepted.length >= 32);
  calls.push(assert.rejects(stuck.request('PATCH', '/db/key'), raftd.NotApplied)); // a renewal does not queue
  const waiter = fenceOf('key', {}, stuck);
  await waitUntil(() => accepted.length >= 33);
  waiter.cancel();
  await assert.rejects(waiter, raftd.Cancelled);
  for (const socket of accepted) socket.destroy();
  await Promise.all(calls);
  assert.equal(accepted.length, 33);
}

/** The agent's timeout for idle connections also fires during a slow connect. */
async function timesOutAfterSlowConnect() {
  const silent = connect([await serve(() => {})]), {connect: original} = net.Socket.prototype;
  net.Socket.prototype.connect = function (...options) {
    net.Socket.prototype.connect = original;
    return original.apply(this.once('connect', () => this.emit('timeout')), options);
  };
  await assert.rejects(silent.request('GET', '/', {timeoutMs: 200}), /timed out/);
}

/** The work does not begin if the lock is lost while the ticket is deleted. */
async function beginsWithLock() {
  let isTaken = false;
  class Slow extends raftd.Client {
    async request(method, path, options) {
      if (method === 'DELETE' && path.includes('waiting-') && !isTaken) {
        isTaken = true;
        assert(await client.delete('js/slow'));
        await sleep(2000);
      }
      return super.request(method, path, options);
    }
  }
  const slow = new Slow(MEMBERS, env.API_TOKEN, {ca: env.CA});
  assert(await raftd.withLock(slow, 'js/slow', 2, lock => lock.held(), {fair: true}));
}

/** The name has an IPv6 address first, on which nothing listens, as localhost often does. */
async function survivesSlowNameServer(url) {
  const addresses = [{address: '::1', family: 6}, {address: '127.0.0.1', family: 4}];
  const delaysMs = [3200]; // longer than a connection may take; later look-ups never end
  dns.lookup = (host, {all}, done) => {
    if (delaysMs.length > 0) setTimeout(done, delaysMs.pop(), null, all ? addresses : '::1', 6);
  };
  const named = connect([url.replace('127.0.0.1', 'localhost')]);
  for (let i = 0; i < 2; i++) {
    await named.request('GET', '/', {timeoutMs: 100000});
    named.close();
  }
}

/** Runs in its own process, which must end while its connection is open. */
async function exits() {
  await client.get('js/exits');
  process.on('exit', () => assert(!sent.pop().socket.destroyed));
}

async function own() {
  const url = await serve((request, response) => response.end()), mocked = connect([url]);
  await Promise.all(times(300, () => mocked.get('key')));
  assert(countConnections() < 200, 'a burst shares its connections');
  await timesOutAfterSlowConnect();
  await limitsHandshakes();
  await Promise.all([runsAlone('exits'), runsAlone('begins_with_lock'), survivesRefusals(),
    survivesSlowNameServer(url)]);
}

const scenarios = {
  keys, lost, count, shared, fair, connections, counters, types, tls, idle, cancel, election, own, exits, closes,
  proxy_503: proxy503, try_lock: tryLock, counter_ttl: counterTtl, credentials,
  begins_with_lock: beginsWithLock, forgets_waits: forgetsWaits, lock_lost: lockLost, keep_alive: keepAlive,
};
process.exitCode = 1; // Node.js also exits if a promise can never settle
scenarios[argv[2]]().then(() => { process.exitCode = 0; });
