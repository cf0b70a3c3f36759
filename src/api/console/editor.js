// The dialogue that creates or changes a key.
import {folderOf, fromArray, fromHex, fromText, shown, toText, typed} from './bytes.js';
import {openDialog} from './dialog.js';
import {diffView} from './diff.js';
import {button, choice, el, fill, notice} from './dom.js';
import {go} from './route.js';
import {mayWrite, user} from './session.js';
import {indent, isJson, jsonFault, looksLikeJson, toHex} from './value.js';
import {size} from './words.js';
import {readPair, writeKey} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./writes.js').Pair} Pair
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
 * @param {Bytes} initial
 * @returns {{element: HTMLElement, area: HTMLElement, read: () => Bytes | null}} null: bad digits.
 */
function valueField(initial) {
  const area = el('textarea', {id: 'value', spellcheck: 'false', 'aria-describedby': 'value-hint'});
  const file = el('input', {type: 'file', hidden: true, onchange: takeFile});
  const tools = el('div', 'row'), hint = el('p', {id: 'value-hint', class: 'soft'});
  /** @type {'Text' | 'Hex'} */
  let form = 'Text';
  let lineEnd = '\n';

  const read = () => form === 'Hex' ? fromHex(area.value) : fromText(area.value.replace(/\n/g, lineEnd));

  function describe() {
    const value = read(), mayBeJson = form === 'Text' && looksLikeJson(area.value);
    if (value === null) return 'Each byte needs two hexadecimal digits.';
    if (!mayBeJson) return size(value.length);
    const fault = jsonFault(area.value);
    return `${size(value.length)}, ${fault === null ? 'valid JSON' : `not JSON: ${fault}`}`;
  }

  function draw() {
    fill(tools, el('label', {for: 'value'}, 'Value'), el('span', 'spacer'),
      el('button', {type: 'button', disabled: form === 'Hex' || !isJson(area.value), onclick: indentJson}, 'Indent'),
      button('From a file…', () => file.click()), choice('Value format', ['Text', 'Hex'], form, change));
    fill(hint, describe());
  }

  /** @type {(value: Bytes, wanted: 'Text' | 'Hex') => void} */
  function load(value, wanted) {
    const editable = wanted === 'Text' ? asEditableText(value) : null;
    form = editable ? 'Text' : 'Hex';
    lineEnd = editable?.lineEnd ?? lineEnd;
    area.value = editable?.text ?? toHex(value);
    draw();
    if (form !== wanted) hint.append('. Editing this value as text would alter it, so it is shown in hexadecimal.');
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

  async function takeFile() {
    const chosen = file.files?.[0];
    file.value = '';
    if (!chosen) return;
    if (chosen.size > FILE_MAX_BYTES) fill(hint, `The file is too large for a value (${size(chosen.size)}).`);
    else load(fromArray(new Uint8Array(await chosen.arrayBuffer())), 'Text');
  }

  area.oninput = draw;
  load(initial, 'Text');
  return {element: el('div', 'field', tools, area, hint, file), area, read};
}

/** @type {(old: Pair, present: Pair, mine: Bytes) => HTMLElement} */
function conflictView(old, present, mine) {
  if (present.etag === 0) return notice('warn', el('b', '', 'Not saved: the key was deleted concurrently.'));
  const title = old.etag === 0 ? 'Not saved: this key already exists.' : 'Not saved: the key was changed concurrently.';
  return notice('warn', el('b', '', title),
    el('p', '', `Saving would make these changes to the current value (revision ${present.etag}):`),
    diffView(present.value, mine));
}

/** @type {(element: HTMLDialogElement, isChanged: () => boolean) => void} Against a slip of a finger. */
function guardDraft(element, isChanged) {
  const open = new AbortController();
  element.addEventListener('close', () => open.abort());
  element.addEventListener('cancel', event => {
    if (isChanged() && !confirm('Discard your changes?')) event.preventDefault();
  });
  addEventListener('beforeunload', event => isChanged() && event.preventDefault(), {signal: open.signal});
}

/**
 * @param {Pair} pair The key as its user has seen it. If it does not exist, its name can be changed.
 * @param {Bytes} [draft]
 */
export function editKey(pair, draft = pair.value) {
  const isNew = pair.etag === 0, field = valueField(draft);
  const name = el('input', {id: 'key', class: 'mono', value: shown(pair.key), required: true, readonly: !isNew,
    autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false'});
  const ttl = el('input', {id: 'ttl', type: 'number', min: 1, max: TTL_MAX_S, value: pair.ttl, placeholder: 'never'});
  const dialog = openDialog(isNew ? 'New key' : 'Edit key', {label: 'Save', kind: 'primary', run: save});
  let seen = pair;

  /** @type {(old: Pair, present: Pair, value: Bytes) => void} The next try is against `present`. */
  function showConflict(old, present, value) {
    seen = present;
    dialog.tell(conflictView(old, present, value));
    dialog.submit.textContent = present.etag === 0 ? 'Recreate' : 'Overwrite';
  }

  async function save() {
    const key = typed(name.value), value = field.read();
    if (value === null) return field.area.focus();
    if (!mayWrite(key))
      return dialog.tell(
        notice('bad', `${user.name} may write only keys that begin with ${user.write.map(shown).join(' or ')}`));
    const old = key === seen.key ? seen : {key, value: '', etag: 0};
    if (!await writeKey(old, value, Number(ttl.value))) return showConflict(old, await readPair(key), value);
    dialog.finish(`Saved ${shown(key)}`);
    if (isNew) go('keys', {prefix: folderOf(key), key});
  }

  dialog.body.append(el('div', 'field', el('label', {for: 'key'}, 'Key'), name), field.element,
    pair.leaseTtl ? el('p', 'soft', 'The key keeps its lease.') :
      el('div', 'row', el('label', {for: 'ttl'}, 'Expires after'), ttl, el('span', 'soft', 'seconds')));
  dialog.body.onkeydown = event => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && !event.repeat) dialog.submit.click();
  };
  guardDraft(dialog.element, () => field.read() !== draft);
  name.setSelectionRange(name.value.length, name.value.length);
  (isNew ? name : field.area).focus();
}
