// One request to one server.
import {token} from './session.js';

/** The server that has served the console, or a proxy before it. It ends with a slash. */
export const HOME = new URL('.', location.href).href;

export const NO_RESPONSE = 0, NOT_LEADER = 307, UNAUTHORIZED = 401;
export const LINES = 'application/x-ndjson';

const TIMEOUT_MS = 35000; // a member ends a listing after 30 s

/**
 * @typedef {object} Options
 * @property {string | Uint8Array<ArrayBuffer>} [body] It makes the request a POST.
 * @property {string} [accept]
 * @property {boolean} [needsLeader] HOME then forwards it; by default, if it is a POST.
 * @property {RequestCache} [cache]
 * @property {number} [timeoutMs]
 * @property {AbortSignal} [signal]
 * @typedef {{text: string, index: number, member: string | null}} Answer
 */

export class Failure extends Error {
  /**
   * @param {number} status
   * @param {string} message
   * @param {Record<string, any>} [fields] Of an error in JSON.
   * @param {string} [causeCode] The header Raftd-Cause.
   */
  constructor(status, message, fields = {}, causeCode = '') {
    super(message);
    this.status = status;
    this.fields = fields;
    this.causeCode = causeCode;
  }
}

/** @type {(error: unknown) => Failure} Any other error is a fault of the console, and goes on. */
export function asFailure(error) {
  if (error instanceof Failure) return error;
  throw error;
}

/** @type {(response: Response, text: string) => Failure} */
function refusal({status, headers}, text) {
  try {
    const fields = JSON.parse(text), message = fields.message.replace(/^(raftd|etcdserver): /, '');
    return new Failure(status, `The request failed: ${message}.`, fields, headers.get('Raftd-Cause') ?? '');
  } catch {
    return new Failure(status, `The request failed with status ${status}.`);
  }
}

/**
 * Sends a request and has `read` take its answer, both within the time. It follows no redirect:
 * the browser would drop the token, and may not reach the leader.
 * @template T
 * @param {string} url
 * @param {Options} options
 * @param {(response: Response) => Promise<T>} read
 * @returns {Promise<T>} It throws a Failure.
 */
export async function exchange(url, options, read) {
  const {body, needsLeader = body !== undefined, cache, signal} = options;
  const {accept = 'application/json', timeoutMs = TIMEOUT_MS} = options;
  const connection = new AbortController(), end = () => connection.abort();
  const timer = setTimeout(end, signal?.aborted ? 0 : timeoutMs);
  /** @type {Record<string, string>} */
  const headers = {Accept: accept, 'X-Requested-With': 'raftd-console'}; // so a 401 asks for no password
  if (token) headers.Authorization = `Bearer ${token}`;
  if (needsLeader && url.startsWith(HOME)) headers['Raftd-Forward'] = '1';
  signal?.addEventListener('abort', end);
  try {
    const response = await fetch(url, {
      method: body === undefined ? 'GET' : 'POST', body, cache, headers, signal: connection.signal,
      redirect: 'manual', credentials: 'include',
    });
    if (response.type === 'opaqueredirect') throw new Failure(NOT_LEADER, 'Nothing was changed: try again.');
    if (!response.ok) throw refusal(response, await response.text());
    return await read(response);
  } catch (error) {
    throw error instanceof Failure ? error : new Failure(NO_RESPONSE, `${new URL(url).host} did not respond.`);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', end);
    end();
  }
}

/** @type {(url: string, options?: Options) => Promise<Answer>} */
export const ask = (url, options = {}) => exchange(url, options, async response => ({
  text: await response.text(),
  index: Number(response.headers.get('Raftd-Index')),
  member: response.headers.get('Raftd-Node'),
}));

/** @type {(text: string) => any} A proxy may answer with a page of its own. */
export function parse(text) {
  try {
    return JSON.parse(text);
  } catch {
    throw new Failure(NO_RESPONSE, 'The response is not from raftd.');
  }
}

/** @type {(text: string) => any[]} */
export const parseLines = text => text.split('\n').filter(Boolean).map(parse);

/** @type {(url: string, options?: Options) => Promise<any>} */
export const askJson = async (url, options) => parse((await ask(url, options)).text);

/** @type {(ms: number) => Promise<void>} */
export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/** @type {(ms: number) => Promise<void>} Then it waits until the page is visible: a hidden one asks nothing. */
export async function pause(ms) {
  await sleep(ms);
  while (document.hidden)
    await new Promise(resolve => document.addEventListener('visibilitychange', resolve, {once: true}));
}
