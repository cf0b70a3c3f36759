// The difference between two values, line by line.
import {toText} from './bytes.js';
import {el} from './dom.js';
import {masked} from './mask.js';
import {needsMask} from './secrets.js';
import {indent, isJson, toHex} from './value.js';
import {count} from './words.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {{sign: '-' | '+' | ' ', text: string}} Line
 */

const CONTEXT_LINES = 3, SHOWN_LINES = 100, SHOWN_CHARACTERS = 300;
const TABLE_CELLS_MAX = 1000000; // beyond that, the lines between the first and last change are all replaced

/** @type {(values: (Bytes | null)[]) => string[][]} In one form for both. */
function linesOf(values) {
  const texts = values.map(value => toText(value ?? ''));
  let forms = texts.includes(null) ? values.map(value => toHex(value ?? '')) : texts.map(String);
  if (forms.every(text => text === '' || isJson(text))) {
    const indented = forms.map(indent);
    if (indented[0] !== indented[1]) forms = indented;
  }
  return forms.map((text, i) => values[i] === null ? [] : text.split('\n'));
}

/** @type {(a: ArrayLike<string>, b: ArrayLike<string>) => [head: number, tail: number]} */
function commonEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let head = 0, tail = 0;
  while (head < most && a[head] === b[head]) head++;
  while (head + tail < most && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return [head, tail];
}

/** @type {(a: string, b: string) => [head: number, tail: number]} In characters. */
function commonWords(a, b) {
  const [words, others] = [a, b].map(text => text.match(/[\p{L}\p{N}]{1,20}|[^]/gu) ?? []);
  const [head, tail] = commonEnds(words, others);
  return [words.slice(0, head).join('').length, words.slice(words.length - tail).join('').length];
}

/** @type {(sign: Line['sign'], texts: string[]) => Line[]} */
const signed = (sign, texts) => texts.map(text => ({sign, text}));

/** @type {(a: string[], b: string[]) => Line[]} By their longest common subsequence. */
function align(a, b) {
  if ((a.length + 1) * (b.length + 1) > TABLE_CELLS_MAX) return [...signed('-', a), ...signed('+', b)];
  const common = Array.from({length: a.length + 1}, () => new Uint16Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
  /** @type {Line[]} */
  const lines = [];
  let i = 0, j = 0;
  while (i < a.length && j < b.length) {
    if (a[i] === b[j]) {
      lines.push({sign: ' ', text: a[i++]});
      j++;
    } else if (common[i + 1][j] >= common[i][j + 1]) {
      lines.push({sign: '-', text: a[i++]});
    } else {
      lines.push({sign: '+', text: b[j++]});
    }
  }
  return [...lines, ...signed('-', a.slice(i)), ...signed('+', b.slice(j))];
}

/** @type {(a: string[], b: string[]) => Line[]} */
function compare(a, b) {
  const [head, tail] = commonEnds(a, b);
  return [...signed(' ', a.slice(0, head)), ...align(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    ...signed(' ', a.slice(a.length - tail))];
}

/** @param {string} text */
const beginningOf = text =>
  (text.length > SHOWN_CHARACTERS ? text.slice(0, SHOWN_CHARACTERS) + '…' : text).replace(/\r/g, '␍');
/** @param {string} text */
const endOf = text => text.length > SHOWN_CHARACTERS ? '…' + text.slice(-SHOWN_CHARACTERS) : text;

/** @type {(lines: Line[], i: number) => Line | undefined} Its other version, if one line replaces one. */
function counterpart(lines, i) {
  const first = lines[i].sign === '-' ? i : i - 1;
  const [before, old, fresh, after] = [-1, 0, 1, 2].map(offset => lines[first + offset]);
  if (old?.sign !== '-' || fresh?.sign !== '+' || before?.sign === '-' || after?.sign === '+') return undefined;
  return lines[i] === old ? fresh : old;
}

/** @type {(lines: Line[], i: number) => HTMLElement} */
function lineView(lines, i) {
  const {sign, text} = lines[i], other = counterpart(lines, i);
  const [head, tail] = other ? commonWords(text, other.text) : [0, 0];
  const parts = head + tail === 0 ? [beginningOf(text)] : [endOf(text.slice(0, head)),
    el('mark', '', beginningOf(text.slice(head, text.length - tail))), beginningOf(text.slice(text.length - tail))];
  const tag = /** @type {const} */ ({'-': 'del', '+': 'ins', ' ': 'div'})[sign];
  return el(tag, {'data-sign': sign === '-' ? '−' : sign}, ...parts);
}

/** @type {(before: Bytes | null, after: Bytes | null) => HTMLElement} */
function linesView(before, after) {
  const [a, b] = linesOf([before, after]), lines = compare(a, b), view = el('div', 'diff');
  /** @param {number} i */
  const isNearChange = i =>
    lines.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some(line => line.sign !== ' ');
  let next = 0; // the first line that is neither shown nor counted
  for (let i = 0; i < lines.length && view.childElementCount < SHOWN_LINES; i++) {
    if (!isNearChange(i)) continue;
    if (i > next) view.append(el('div', 'gap', count(i - next, 'unchanged line')));
    view.append(lineView(lines, i));
    next = i + 1;
  }
  if (next < lines.length) view.append(el('div', 'gap', count(lines.length - next, 'more line')));
  return view;
}

/** @type {(key: Bytes, before: Bytes | null, after: Bytes | null) => HTMLElement} null: the key does not exist. */
export function diffView(key, before, after) {
  if (before === after) return el('p', 'soft', 'The value is unchanged.');
  return needsMask(key, before, after) ? masked(key, () => linesView(before, after)) : linesView(before, after);
}
