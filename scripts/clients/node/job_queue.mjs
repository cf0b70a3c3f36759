// A job queue that survives a dying worker. See raftd-recipes(7).
//
//     job_queue.mjs add NAME TEXT
//     job_queue.mjs work COMMAND...     runs COMMAND... TEXT for each job, until none is left

// @ts-ignore: tsc may lack the type declarations of Node.js
import {spawn} from 'node:child_process';
// @ts-ignore
import {argv, env} from 'node:process';
import {Client, Conflict, LockTimeout, Unavailable, withLock} from './raftd_client.mjs';

const CLAIM_SECONDS = Number(env.CLAIM_SECONDS ?? 30); // how long a dead worker delays its job
const RESULT_SECONDS = 86400;
const client = new Client(env.MEMBERS.trim().split(/\s+/), env.API_TOKEN);

/**
 * The conditions make it safe to repeat this after an error.
 * @param {string} name @param {string} text
 */
async function add(name, text) {
  try {
    await client.transaction([{key: `queue/todo/${name}`, value: text, etag: 0}, {key: `queue/done/${name}`, etag: 0}]);
  } catch (error) {
    if (!(error instanceof Conflict)) throw error;
    console.log(`the job ${name} was added before`);
  }
}

/** @param {import('./raftd_client.mjs').Entry} job @param {string[]} command */
function tryJob(job, [program, ...args]) {
  const name = job.key.slice('queue/todo/'.length);
  return withLock(client, `queue/claim/${name}`, CLAIM_SECONDS, async claim => {
    if ((await client.get(job.key))?.etag !== job.etag) return; // another worker has finished it
    const child = spawn(program, [...args, job.text], {stdio: 'inherit'});
    await new Promise((resolve, reject) => child.on('close', resolve).on('error', reject));
    await client.transaction([
      {key: claim.key, etag: claim.fence},
      {key: job.key, etag: job.etag, delete: true},
      {key: `queue/done/${name}`, value: String(child.exitCode ?? child.signalCode), ttl: RESULT_SECONDS}]);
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
        if (![LockTimeout, Conflict, Unavailable].some(kind => error instanceof kind)) throw error;
      });
    }
    await new Promise(resolve => setTimeout(resolve, 500));
  }
}

const [verb, ...operands] = argv.slice(2);
if (verb === 'add' && operands.length === 2) add(operands[0], operands[1]);
else if (verb === 'work' && operands.length > 0) work(operands);
else throw new Error('usage: job_queue.mjs add NAME TEXT | work COMMAND...');
