// Notices a new value that does not parse, so that the editor can ask before it saves the value.
// The member checks it, with the same code as raftctl.
import {HOME, askJson, asFailure} from './api.js';
import {toArray, toText} from './bytes.js';
import {isJson} from './value.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {'JSON' | 'YAML'} Format
 * @typedef {object} Problem
 * @property {Format} format
 * @property {string} heading
 * @property {string} message It never quotes the value.
 * @property {number} line Of the error. 0: the check has failed, and `message` says why.
 */

const TIMEOUT_MS = 5000;

/** @type {(format: Format, value: Bytes, heading: string) => Promise<Problem | null>} */
async function check(format, value, heading) {
  try {
    const {line, problem} = await askJson(`${HOME}syntax?format=${format.toLowerCase()}`,
      {body: toArray(value), timeoutMs: TIMEOUT_MS});
    return problem ? {format, heading, message: problem, line} : null;
  } catch (error) {
    return {format, heading: `The ${format} was not checked.`, message: asFailure(error).message, line: 0};
  }
}

/** @param {Bytes} value */
const isObjectOrArray = value => isJson(toText(value)?.replace(/^\ufeff/, '') ?? '');

/**
 * The key's name announces the format. Without such a name, an object or an array should stay JSON.
 * @type {(old: import('./writes.js').Pair, value: Bytes) => Promise<Problem | null>}
 */
export async function findProblem(old, value) {
  if (/\.ya?ml$/i.test(old.key)) return check('YAML', value, 'Save invalid YAML?');
  if (isObjectOrArray(old.value)) return check('JSON', value, 'Replace valid JSON with invalid JSON?');
  if (/\.json$/i.test(old.key)) return check('JSON', value, 'Save invalid JSON?');
  return null;
}
