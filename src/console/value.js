// A value as JSON, text or hexadecimal digits.
import {hexOf, toText} from './bytes.js';
import {el} from './dom.js';
import {size} from './words.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {'JSON' | 'Text' | 'Hex'} Form
 */

const SHOWN_CHARACTERS = 200000, SHOWN_HEX_BYTES = 16384, COLOURED_CHARACTERS = 100000;
const HEX_ROW_BYTES = 16;
const INDENT_MAX = 40;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\[\s*]|{\s*}|[^\s"{}[\],:]+|\S/g;

/** @param {string} text Only an object or an array counts, and only in standard JSON. */
export function isJson(text) {
  try {
    return /^\s*[{[]/.test(text) && Boolean(JSON.parse(text));
  } catch {
    return false;
  }
}

/**
 * It moves only blanks. JSON.parse and stringify would round large numbers and drop repeated names.
 * @type {(json: string) => string}
 */
export function indent(json) {
  let depth = 0;
  const newLine = () => '\n' + '  '.repeat(Math.min(depth, INDENT_MAX));
  return (json.match(JSON_TOKEN) ?? []).map(token => {
    if (token === '{' || token === '[') {
      depth++;
      return token + newLine();
    }
    if (token === '}' || token === ']') {
      depth--;
      return newLine() + token;
    }
    if (token === ',') return token + newLine();
    return token === ':' ? ': ' : token;
  }).join('');
}

/** @type {(json: string) => (Node | string)[]} */
function colour(json) {
  if (json.length > COLOURED_CHARACTERS) return [json];
  // The parts with odd indexes are those that match.
  return json.split(/("[^"\\]*(?:\\.[^"\\]*)*":?|[^\s"{}[\],:]+)/).map((part, i) => {
    if (i % 2 === 0) return part;
    if (!part.startsWith('"')) return el('span', 'json-word', part);
    return el('span', part.endsWith(':') ? 'json-name' : 'json-text', part);
  });
}

/** @type {(bytes: Bytes, width?: number) => Bytes[]} */
const rowsOf = (bytes, width = HEX_ROW_BYTES) => bytes.match(new RegExp(`[^]{1,${width}}`, 'g')) ?? [];
/** @param {Bytes} row */
const digitsOf = row => [...row].map(hexOf).join(' ');

/** @type {(bytes: Bytes) => string} Digits alone, as the editor takes them. */
export const toHex = bytes => rowsOf(bytes).map(digitsOf).join('\n');

/** @type {(bytes: Bytes, width: number) => string} With offsets, and the characters of ASCII. */
const hexDump = (bytes, width) => rowsOf(bytes, width).map((row, i) =>
  `${(i * width).toString(16).padStart(4, '0')}  ${digitsOf(row).padEnd(3 * width)} ${row.replace(/[^ -~]/g, '.')}`)
  .join('\n');

/** @type {(value: Bytes) => Form[]} Those that it can have; the best is first. */
export function formsOf(value) {
  const text = toText(value);
  if (text === null) return ['Hex'];
  return isJson(text) ? ['JSON', 'Text', 'Hex'] : ['Text', 'Hex'];
}

/** @type {(value: Bytes, form: Form) => import('./dom.js').Child[]} */
export function valueView(value, form) {
  const attributes = {class: `value ${form.toLowerCase()}`, tabindex: 0, role: 'region', 'aria-label': 'Value'};
  const cut = el('p', 'soft', `The display is truncated. Download the value to see all ${size(value.length)}.`);
  if (value === '') return [el('pre', attributes, el('span', 'soft', 'The value is empty.'))];
  if (form === 'Hex') {
    const width = matchMedia('(min-width: 80rem)').matches ? HEX_ROW_BYTES : HEX_ROW_BYTES / 2;
    const bytes = value.slice(0, SHOWN_HEX_BYTES);
    return [el('pre', attributes, hexDump(bytes, width)), value.length > bytes.length && cut];
  }
  const plain = toText(value) ?? '', text = form === 'JSON' ? indent(plain) : plain;
  const part = text.slice(0, SHOWN_CHARACTERS), pre = el('pre', attributes);
  for (const child of form === 'JSON' ? colour(part) : [part]) pre.append(child);
  return [pre, text.length > part.length && cut];
}
