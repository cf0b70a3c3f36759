// For clients.sh: calls of the JavaScript module. Arguments: keys, lost, or count.
// @ts-nocheck
import assert from 'node:assert/strict';
import {Buffer} from 'node:buffer';
import {existsSync} from 'node:fs';
import {argv, env} from 'node:process';
import * as raftd from './raftd_client.mjs';

const client = new raftd.Client(env.MEMBERS.split(' '), undefined, {timeout: 300});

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

async function lost() {
  assert.equal(await client.increment('js/lost-response', 5), 5);
  assert.equal(await client.increment('js/overtaken'), 2);
  await assert.rejects(client.put('js/put', '1'), raftd.UnknownOutcome);
}

async function count() {
  while (!existsSync('stop')) console.log(await client.increment('counter'));
}

({keys, lost, count})[argv[2]]();
