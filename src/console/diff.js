// The difference between two values, line by line and then word by word. Whatever it leaves out is a
// button that says so, and shows it.
import {fromText, shown, toText} from './bytes.js';
import {button, el} from './dom.js';
import {compare} from './edits.js';
import {masked} from './mask.js';
import {needsMask} from './secrets.js';
import {indent, isJson, toHex} from './value.js';
import {count, number} from './words.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./edits.js').Item} Line
 */

const CONTEXT_LINES = 3, SHOWN_LINES = 100, EXPANDED_LINES = 2000;
const CONTEXT_CHARACTERS = 80, SHOWN_CHARACTERS = 2000, EXPANDED_CHARACTERS = 200000;
const WORD = /[\p{L}\p{N}._-]{1,40}|[^]/gu;
const LINE_EDITS_MAX = 4000, WORD_EDITS_MAX = 200; // the time grows with their square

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

/** @type {(label: string, kind: string, content: () => (Node | string)[]) => HTMLElement} */
function expander(label, kind, content) {
  return button(label, event => {
    // `fill` may have moved this handler to an older button.
    const self = /** @type {HTMLElement} */ (event.currentTarget);
    /** @type {HTMLElement | null} */ (self.closest('.diff'))?.focus({preventScroll: true});
    self.replaceWith(...content());
  }, `gap ${kind}`);
}

// ---- within a line ----

/** @type {(text: string, at: number) => [string, string]} It does not divide a surrogate pair. */
function split(text, at) {
  const end = /[\udc00-\udfff]/.test(text.charAt(at)) ? at + 1 : at;
  return [text.slice(0, end), text.slice(end)];
}

/** @type {(text: string, limit: number, kind: 'changed' | 'unchanged') => (Node | string)[]} */
function beginningOf(text, limit, kind) {
  const [visible, rest] = split(text, limit);
  if (rest === '') return [visible];
  const label = `${number(rest.length)} more ${kind} characters`;
  return [visible, expander(label, kind, () => beginningOf(rest, EXPANDED_CHARACTERS, kind))];
}

/** @type {(text: string) => (Node | string)[]} */
function endsOf(text) {
  if (text.length <= 3 * CONTEXT_CHARACTERS) return [text];
  const [front, end] = split(text, text.length - CONTEXT_CHARACTERS);
  return [...beginningOf(front, CONTEXT_CHARACTERS, 'unchanged'), end];
}

/** @type {(words: Line[], sign: Line['sign']) => Line[]} The runs of one version of a line. */
function runsOf(words, sign) {
  /** @type {Line[]} */
  const runs = [];
  for (const word of words.filter(each => each.sign === sign || each.sign === ' ')) {
    const last = runs.at(-1);
    if (last?.sign === word.sign) last.text += word.text;
    else runs.push({...word});
  }
  return runs;
}

/** @type {(line: Line, other?: Line) => Line[]} `other` is the line that replaces it, or that it replaces. */
function partsOf(line, other) {
  if (!other) return [line];
  const [old, fresh] = line.sign === '-' ? [line, other] : [other, line];
  return runsOf(compare(old.text.match(WORD) ?? [], fresh.text.match(WORD) ?? [], WORD_EDITS_MAX).items, line.sign);
}

/** @type {(text: string, isChanged: boolean) => string} In a change, it escapes a mark or joiner. */
function visible(text, isChanged) {
  const escaped = isChanged ? text.replace(/\p{Cf}/gu, character => shown(fromText(character))) : text;
  return escaped.replace(/\r/g, '␍');
}

/** @type {(line: Line, other?: Line) => HTMLElement} */
function lineView(line, other) {
  const parts = partsOf(line, other), tag = /** @type {const} */ ({'-': 'del', '+': 'ins', ' ': 'div'})[line.sign];
  const view = el(tag, {'data-sign': line.sign === '-' ? '−' : line.sign});
  for (const part of parts) {
    const text = visible(part.text, part.sign !== ' ');
    if (part.sign === ' ') view.append(...endsOf(text));
    else view.append(el(parts.length > 1 ? 'mark' : 'span', '', ...beginningOf(text, SHOWN_CHARACTERS, 'changed')));
  }
  return view;
}

// ---- lines ----

/** @type {(lines: Line[]) => Map<Line, Line>} In each change, the nth new line replaces the nth old line. */
function counterpartsIn(lines) {
  const pairs = new Map();
  for (let end = 0; end < lines.length; end++) {
    const begin = end;
    while (end < lines.length && lines[end].sign !== ' ') end++;
    const {'-': olds = [], '+': news = []} = Object.groupBy(lines.slice(begin, end), line => line.sign);
    olds.slice(0, news.length).forEach((old, i) => pairs.set(old, news[i]).set(news[i], old));
  }
  return pairs;
}

/** @type {(before: Bytes | null, after: Bytes | null) => HTMLElement} */
function linesView(before, after) {
  const [a, b] = linesOf([before, after]), {items: lines, isExact} = compare(a, b, LINE_EDITS_MAX);
  const counterparts = counterpartsIn(lines);
  /** @param {number} i */
  const isNearChange = i =>
    lines.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some(line => line.sign !== ' ');

  /** @type {(begin: number, end: number) => HTMLElement[]} */
  function unchanged(begin, end) {
    if (begin === end) return [];
    const stop = Math.min(end, begin + EXPANDED_LINES);
    return [expander(count(end - begin, 'unchanged line'), 'unchanged',
      () => [...lines.slice(begin, stop).map(line => lineView(line)), ...unchanged(stop, end)])];
  }

  /** @type {(begin: number, limit: number) => HTMLElement[]} */
  function changes(begin, limit) {
    const views = [];
    let next = begin; // the first line that is neither shown nor counted
    for (let i = begin; i < lines.length && views.length < limit; i++) {
      if (!isNearChange(i)) continue;
      views.push(...unchanged(next, i), lineView(lines[i], counterparts.get(lines[i])));
      next = i + 1;
    }
    const hidden = lines.slice(next).filter(line => line.sign !== ' ').length;
    if (hidden === 0) return [...views, ...unchanged(next, lines.length)];
    const label = `${count(hidden, 'more changed line')} not shown`;
    return [...views, expander(label, 'changed', () => changes(next, EXPANDED_LINES))];
  }

  const remark = !isExact && el('div', 'gap', 'So many lines differ that unchanged ones may be shown as replaced.');
  return el('div', {class: 'diff', tabindex: -1}, remark, ...changes(0, SHOWN_LINES));
}

/** @type {(key: Bytes, before: Bytes | null, after: Bytes | null) => HTMLElement} null: the key does not exist. */
export function diffView(key, before, after) {
  if (before === after) return el('p', 'soft', 'The value is unchanged.');
  return needsMask(key, before, after) ? masked(key, () => linesView(before, after)) : linesView(before, after);
}
