// Notices a new value that does not parse, so that the editor can ask before it saves the value.
import {HOME, askJson, asFailure} from './api.js';
import {toText} from './bytes.js';
import {jsonFault} from './json_fault.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {object} Problem
 * @property {'JSON' | 'YAML'} format
 * @property {string} heading
 * @property {string} message
 * @property {boolean} isCertain False: the check has failed, and `message` says why.
 */

const TIMEOUT_MS = 5000;

/** @type {(value: Bytes) => string | null} Why the value is not JSON; null: it is. */
function faultOf(value) {
  const text = toText(value);
  return text === null ? 'it is not UTF-8 text' : jsonFault(text.replace(/^\ufeff/, ''))?.message ?? null;
}

/** @type {(message: string) => Problem} */
const unchecked = message => ({format: 'YAML', heading: 'The YAML was not checked.', message, isCertain: false});

/** @type {(value: Bytes) => Promise<Problem | null>} Browsers have no YAML parser, so this asks the member. */
async function yamlProblem(value) {
  const text = toText(value);
  if (text === null) return unchecked('The value is not UTF-8 text.');
  try {
    const {line, problem} = await askJson(`${HOME}syntax/yaml`, {body: text, timeoutMs: TIMEOUT_MS});
    if (!problem) return null;
    return {format: 'YAML', heading: 'Save invalid YAML?', message: `${problem} at line ${line}`, isCertain: true};
  } catch (error) {
    return unchecked(asFailure(error).message);
  }
}

/**
 * The key's name announces the format. Without such a name, a value that was JSON should stay JSON.
 * @type {(old: import('./writes.js').Pair, value: Bytes) => Promise<Problem | null>}
 */
export async function findProblem(old, value) {
  if (/\.ya?ml$/i.test(old.key)) return yamlProblem(value);
  const wasJson = faultOf(old.value) === null, message = faultOf(value);
  if (message === null) return null;
  if (wasJson) return {format: 'JSON', heading: 'Replace valid JSON with invalid JSON?', message, isCertain: true};
  return /\.json$/i.test(old.key) ? {format: 'JSON', heading: 'Save invalid JSON?', message, isCertain: true} : null;
}
