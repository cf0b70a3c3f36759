// For stop.sh: writes and watches with the module.
// @ts-nocheck
import {appendFileSync, existsSync} from 'node:fs';
import process from 'node:process';
import {setTimeout as sleep} from 'node:timers/promises';
import {Client} from '../../../scripts/clients/node/raftd_client.mjs';

// A stopping member serves a busy connection once more, and ends one that has been idle.
const PAUSES_MS = [10, 300, 300, 300];

const connect = () => new Client(process.argv[2].split(','), undefined,
  {ca: 'raftd-cluster/ca.pem', cert: 'raftd-cluster/client/cert.pem'});

async function watch() {
  for await (const update of connect().watch('w/'))
    for (const key of update.changes.keys()) appendFileSync('seen.node', `${key}\n`);
}

async function write(pauseMs, number) {
  const client = connect();
  for (let i = 0; !existsSync('enough'); i++) {
    const key = `w/node-${number}-${i}`;
    try {
      await client.put(key, 'x');
      appendFileSync('acked.node', `${key}\n`);
    } catch (error) {
      appendFileSync('failed.node', `${key} ${error}\n`);
    }
    await sleep(Math.random() * pauseMs);
  }
}

watch();
Promise.all(PAUSES_MS.map(write)).then(() => appendFileSync('done.node', ''));
