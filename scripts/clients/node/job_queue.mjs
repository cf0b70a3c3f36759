// A job queue that survives failing commands and dying workers. See raftd-recipes(7).
//
//     job_queue.mjs add NAME TEXT
//     job_queue.mjs work COMMAND...     runs COMMAND... TEXT for each job, until none is left
//     job_queue.mjs failed              lists the jobs that have used up their attempts

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {argv, env} from 'node:process';
import {setTimeout as sleep} from 'node:timers/promises';
import {Client, Conflict, LockLost, LockTimeout, Unavailable, withLock} from './raftd_client.mjs';

const CLAIM_SECONDS = Number(env.CLAIM_SECONDS ?? 30); // how long a dead worker delays its job
const RESULT_SECONDS = 86400;
const MAX_ATTEMPTS = 3;
const MEMBERS = env.MEMBERS?.trim().split(/\s+/) ?? [];
const client = new Client(MEMBERS, env.API_TOKEN, {ca: env.CA, cert: env.CERT});

/**
 * The conditions make it safe to repeat this after an error. A failed job is queued again.
 * @param {string} name @param {string} text
 */
async function add(name, text) {
  try {
    await client.transaction([
      {key: `queue/todo/${name}`, value: text, etag: 0},
      {key: `queue/done/${name}`, etag: 0},
      {key: `queue/failed/${name}`, delete: true}]);
  } catch (error) {
    if (!(error instanceof Conflict)) throw error;
    console.log(`the job ${name} was added before`);
  }
}

/** @param {string[]} command @returns {Promise<boolean>} */
async function succeeds([program, ...args]) {
  const [status] = await once(spawn(program, args, {stdio: 'inherit'}), 'close');
  return status === 0;
}

/** @param {import('./raftd_client.mjs').Entry} job @param {string[]} command */
function tryJob(job, command) {
  const name = job.key.slice('queue/todo/'.length), attemptsKey = `queue/attempts/${name}`;
  return withLock(client, `queue/claim/${name}`, CLAIM_SECONDS, async claim => {
    const claimed = {key: claim.key, etag: claim.fence}, queued = {key: job.key, etag: job.etag};
    const removal = [claimed, {...queued, delete: true}, {key: attemptsKey, delete: true}];
    const attempts = Number((await client.get(attemptsKey))?.text ?? 0);
    if (attempts >= MAX_ATTEMPTS) {
      await client.transaction([...removal, {key: `queue/failed/${name}`, value: job.value}]);
      return;
    }
    // The attempt is counted first, so that a job which kills its worker also ends.
    await client.transaction([claimed, queued, {key: attemptsKey, value: String(attempts + 1)}]);
    if (await succeeds([...command, job.text]))
      await client.transaction([...removal, {key: `queue/done/${name}`, value: '0', ttl: RESULT_SECONDS}]);
    else console.error(`attempt ${attempts + 1} of the job ${name} failed`);
  }, {timeout: 0});
}

/** @param {string[]} command */
async function work(command) {
  for (;;) {
    const jobs = await client.list('queue/todo/', {limit: 100});
    if (jobs.length === 0) return;
    for (const job of jobs) {
      await tryJob(job, command).catch(error => {
        // The next listing shows whether the job remains.
        if (![LockTimeout, LockLost, Conflict, Unavailable].some(kind => error instanceof kind)) throw error;
      });
    }
    await sleep(500);
  }
}

async function printFailed() {
  const prefix = 'queue/failed/';
  for (const job of await client.list(prefix)) console.log(`${job.key.slice(prefix.length)}\t${job.text}`);
}

const [verb, ...operands] = argv.slice(2);
if (verb === 'add' && operands.length === 2) add(operands[0], operands[1]);
else if (verb === 'work' && operands.length > 0) work(operands);
else if (verb === 'failed' && operands.length === 0) printFailed();
else throw new Error('usage: job_queue.mjs add NAME TEXT | work COMMAND... | failed');
