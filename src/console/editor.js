// The dialogue that creates or changes a key, in two steps: editing, and a review of the diff.
import {folderOf, fromArray, fromHex, fromText, shown, toText, typed} from './bytes.js';
import {openDialog} from './dialog.js';
import {diffView} from './diff.js';
import {button, choice, el, fill, notice} from './dom.js';
import {lastChangeOf, ttlChange} from './key_facts.js';
import {dots, maskButton, masked} from './mask.js';
import {go} from './route.js';
import {needsMask} from './secrets.js';
import {mayWrite, user} from './session.js';
import {findProblem} from './syntax.js';
import {formsOf, indent, isJson, toHex, valueView} from './value.js';
import {count, size} from './words.js';
import {readPair, writeKey} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./writes.js').Pair} Pair
 * @typedef {import('./syntax.js').Problem} Problem
 * @typedef {{old: Pair, value: Bytes, ttl: number, problem: Problem | null}} Write A `ttl` of 0 means none.
 */

const FILE_MAX_BYTES = 8 * 2 ** 20; // of a transaction
const TTL_MAX_S = 9000000000;

/**
 * A text area turns every line end into LF. So it can hold a text only if all of them are alike.
 * @type {(value: Bytes) => {text: string, lineEnd: string} | null}
 */
function asEditableText(value) {
  const text = toText(value);
  if (text === null) return null;
  if (!text.includes('\r')) return {text, lineEnd: '\n'};
  return /[\r\n]/.test(text.replace(/\r\n/g, '')) ? null : {text, lineEnd: '\r\n'};
}

/**
 * @typedef {object} ValueField
 * @property {HTMLElement} element
 * @property {() => Bytes | null} read null: the hexadecimal digits are invalid.
 * @property {() => boolean} isMasked
 * @property {() => void} focus
 * @property {(line: number) => void} goToLine Puts the cursor at its beginning. The first line is 1.
 */

/** @type {(pair: Pair, initial: Bytes) => ValueField} */
function valueField(pair, initial) {
  const area = el('textarea', {id: 'value', spellcheck: 'false', 'aria-describedby': 'value-hint'});
  const file = el('input', {type: 'file', hidden: true, onchange: takeFile});
  const tools = el('div', 'row'), hint = el('p', {id: 'value-hint', class: 'soft'});
  const cover = el('div', 'value row', dots(), el('span', 'spacer'), button('Replace', replace));
  const hasSecret = needsMask(pair.key, initial) && (pair.etag !== 0 || initial !== '');
  let isMasked = hasSecret; // `cover` then takes the place of `area` in the document
  /** @type {'Text' | 'Hex'} */
  let form = 'Text';
  let lineEnd = '\n';

  const read = () => form === 'Hex' ? fromHex(area.value) : fromText(area.value.replace(/\n/g, lineEnd));

  function describe() {
    const value = read();
    if (value === null) return 'Each byte needs two hexadecimal digits.';
    return size(value.length) + (form === 'Text' && isJson(area.value) ? ', valid JSON' : '');
  }

  function draw() {
    fill(tools, el('label', {for: 'value'}, 'Value'), hasSecret && maskButton(isMasked, toggleMask),
      el('span', 'spacer'), !isMasked &&
        el('button', {type: 'button', disabled: form === 'Hex' || !isJson(area.value), onclick: indentJson}, 'Indent'),
      button('From a file…', () => file.click()), !isMasked && choice('Value format', ['Text', 'Hex'], form, change));
    fill(hint, isMasked ? 'Show the value to edit it, or replace it without showing it.' : describe());
  }

  const focus = () => (isMasked ? tools.querySelector('button') : area)?.focus();

  function toggleMask() {
    isMasked = !isMasked;
    if (isMasked) area.replaceWith(cover);
    else cover.replaceWith(area);
    draw();
    focus();
  }

  function replace() {
    load('', 'Text');
    toggleMask();
  }

  /** @param {number} line */
  function goToLine(line) {
    if (form !== 'Text') return;
    const offset = area.value.split('\n', line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    area.setSelectionRange(offset, offset);
  }

  /** @type {(value: Bytes, wanted: 'Text' | 'Hex') => void} */
  function load(value, wanted) {
    const editable = wanted === 'Text' ? asEditableText(value) : null;
    form = editable ? 'Text' : 'Hex';
    lineEnd = editable?.lineEnd ?? lineEnd;
    area.value = editable?.text ?? toHex(value);
    draw();
    if (form !== wanted && !isMasked)
      hint.append('. Editing this value as text would alter it, so it is shown in hexadecimal.');
  }

  /** @param {'Text' | 'Hex'} wanted */
  function change(wanted) {
    const value = read();
    if (value !== null) load(value, wanted);
  }

  function indentJson() {
    area.value = indent(area.value);
    draw();
  }

  /** @returns {Promise<void>} */
  async function takeFile() {
    const chosen = file.files?.[0];
    file.value = '';
    if (!chosen) return;
    if (chosen.size > FILE_MAX_BYTES) return fill(hint, `The file is too large for a value (${size(chosen.size)}).`);
    load(fromArray(new Uint8Array(await chosen.arrayBuffer())), 'Text');
    if (isMasked) fill(hint, `Loaded ${chosen.name}.`);
  }

  area.oninput = draw;
  load(initial, 'Text');
  const element = el('div', 'field', tools, isMasked ? cover : area, hint, file);
  return {element, read, isMasked: () => isMasked, focus, goToLine};
}

/** @type {(problem: Problem, field: ValueField) => HTMLElement} */
function syntaxWarning({heading, message, line}, field) {
  if (line === 0) return notice('warn', el('b', '', heading), el('p', '', message));
  // A position would hint at the length of a masked value.
  const detail = field.isMasked() ? 'Go back and show the value to see the error.'
    : `The new value is invalid at line ${line}: ${message}.`;
  return notice('bad', el('b', '', heading), el('p', '', detail));
}

/** @type {(write: Write, present: Pair) => boolean} */
const isResultOf = (write, present) =>
  present.etag !== 0 && present.value === write.value && (present.ttl ?? 0) === write.ttl;

/** @type {(original: Pair, present: Pair, lastChange: string) => HTMLElement} */
function conflictWarning(original, present, lastChange) {
  let reason = 'the key was changed concurrently';
  if (present.etag === 0) reason = 'the key was deleted concurrently';
  else if (original.etag === 0) reason = 'this key already exists';
  const verb = present.etag === 0 ? 'Deleted' : 'Written';
  return notice('warn', el('b', '', `Not saved: ${reason}.`), lastChange && ` ${verb} at ${lastChange}.`);
}

/** @type {(original: Pair, present: Pair) => HTMLElement} What an overwrite would replace. */
function otherValueView(original, {key, value}) {
  const whole = () => el('div', 'field', ...valueView(value, formsOf(value)[0]));
  return el('div', {id: 'other', class: 'field'},
    original.etag !== 0 && el('p', '', 'Changed since you began to edit:'),
    original.etag !== 0 && diffView(key, original.value, value),
    el('details', 'differences', el('summary', '', 'The value that is stored now'),
      needsMask(key, value) ? masked(key, whole) : whole()));
}

/** @type {(original: Pair, write: Write) => string} */
function confirmLabel(original, write) {
  if (write.problem?.line) return `Save invalid ${write.problem.format}`;
  if (write.old.etag === original.etag) return 'Save';
  return write.old.etag === 0 ? 'Recreate' : 'Overwrite';
}

/** @type {(original: Pair, write: Write) => string[]} Some may be empty. */
function expiryNotes(original, {old, ttl}) {
  if (old.leaseTtl) return ['The key keeps its lease.'];
  const leaseIsGone = original.leaseTtl ? 'The key no longer has its lease, and does not get it back.' : '';
  const change = ttlChange(old.ttl, ttl);
  const wasPermanent = old.etag !== 0 && !leaseIsGone && !change;
  if (ttl === 0) return [leaseIsGone, change, wasPermanent ? '' : 'The key will never expire.'];
  const verb = old.ttl ? 'restarts' : 'starts';
  return [leaseIsGone, change, `Saving ${verb} the TTL: the key will expire ${count(ttl, 'second')} later.`];
}

/** @type {(original: Pair, write: Write) => import('./dom.js').Child[]} */
function reviewView(original, write) {
  const {old, value} = write;
  return [
    old.etag !== 0 && old.etag !== original.etag && otherValueView(original, old),
    el('p', '', old.etag === 0 ? 'Saving creates ' : 'Saving makes these changes to ', el('b', 'mono', shown(old.key)),
      old.etag === 0 ? ':' : ` (revision ${old.etag}):`),
    el('div', {id: 'own'}, diffView(old.key, old.etag === 0 ? null : old.value, value)),
    ...expiryNotes(original, write).map(note => note && el('p', '', note)),
  ];
}

/**
 * @param {Pair} pair The key as its user has seen it. If it does not exist, its name can be changed.
 * @param {Bytes} [draft]
 * @param {number} [draftTtl] For a key with a lease, it is offered if the key loses that lease.
 */
export function editKey(pair, draft = pair.value, draftTtl = pair.ttl ?? pair.leaseTtl) {
  const isNew = pair.etag === 0, field = valueField(pair, draft);
  const name = el('input', {id: 'key', class: 'mono', value: shown(pair.key), required: true, readonly: !isNew,
    autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false'});
  const ttl = el('input', {id: 'ttl', type: 'number', min: 1, max: TTL_MAX_S, value: draftTtl, placeholder: 'never'});
  const fields = () => [el('div', 'field', el('label', {for: 'key'}, 'Key'), name), field.element,
    seen.leaseTtl ? el('p', 'soft', 'The key keeps its lease.') :
      el('div', 'row', el('label', {for: 'ttl'}, 'Expires after'), ttl, el('span', 'soft', 'seconds from saving'))];
  const review = el('div', {id: 'review', class: 'field', tabindex: -1});
  const isUnsaved = () => field.read() !== draft;
  const dialog = openDialog(isNew ? 'New key' : 'Edit key', {
    label: 'Save…', kind: 'primary', run: async () => pending ? save(pending) : propose(),
    isWrite: () => pending !== null, isUnsaved,
    mayLeave: () => !goBack() && (!isUnsaved() || confirm('Discard your changes?')),
  });
  let seen = pair, lastChange = '';
  /** @type {Write | null} The write under review; null while the user is editing. */
  let pending = null;

  /** @param {Write | null} write */
  function showStep(write) {
    pending = write;
    if (write) review.replaceChildren(el('div', 'field', ...reviewView(pair, write)));
    dialog.body.replaceChildren(...write ? [review] : fields());
    dialog.tell(null);
    dialog.cancel.textContent = write ? 'Back' : 'Cancel';
    dialog.submit.textContent = write ? confirmLabel(pair, write) : 'Save…';
    dialog.submit.className = write?.problem?.line ? 'danger' : 'primary';
  }

  /** @param {Write} write */
  function showReview(write) {
    const warnings = [write.old.etag !== pair.etag && conflictWarning(pair, write.old, lastChange),
      write.problem && syntaxWarning(write.problem, field)];
    showStep(write);
    if (warnings.some(Boolean)) dialog.tell(el('div', '', ...warnings));
    else review.focus();
  }

  function goBack() {
    const write = pending;
    if (!write) return false;
    showStep(null);
    if (write.problem?.line) field.goToLine(write.problem.line);
    field.focus();
    return true;
  }

  async function propose() {
    const key = typed(name.value), value = field.read();
    if (value === null) return field.focus();
    if (!mayWrite(key))
      return dialog.tell(
        notice('bad', `${user.name} may write only keys that begin with ${user.write.map(shown).join(' or ')}`));
    const old = key === seen.key ? seen : {key, value: '', etag: 0};
    const problem = await findProblem(old, value);
    const hasTypedMore = typed(name.value) !== key || field.read() !== value;
    if (!hasTypedMore) showReview({old, value, ttl: old.leaseTtl ? 0 : Number(ttl.value), problem});
  }

  async function showConflict() {
    lastChange = await lastChangeOf(seen);
    await propose();
  }

  let mayBeSaved = false; // by an attempt without a response, with which the next one conflicts

  /** @param {Write} write */
  async function save(write) {
    const {key} = write.old, isRetry = mayBeSaved;
    mayBeSaved = true;
    if (!await writeKey(write.old, write.value, write.ttl)) {
      seen = await readPair(key);
      mayBeSaved = false;
      if (!(isRetry && isResultOf(write, seen))) return showConflict();
    }
    dialog.finish(`Saved ${shown(key)}`);
    if (isNew) go('keys', {prefix: folderOf(key), key});
  }

  // A warning takes the focus out of the body, so this shortcut does not dismiss it unread.
  dialog.body.onkeydown = event => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    if (!event.repeat) dialog.submit.click();
  };
  showStep(null);
  name.setSelectionRange(name.value.length, name.value.length);
  (isNew ? name : field).focus();
}
