// One key with its value, beside the list of the tab Keys.
import {ask, parse, pause} from './api.js';
import {decode, folderOf, shown, toArray, toText} from './bytes.js';
import {confirmKeyDeletion} from './deletion.js';
import {toast} from './dialog.js';
import {button, choice, el, emptyState, factList, fill} from './dom.js';
import {saveFile} from './download.js';
import {editKey} from './editor.js';
import {lastChangeOf, timeLeftOf} from './key_facts.js';
import {dots, maskButton} from './mask.js';
import {readUrl} from './members.js';
import {link} from './route.js';
import {needsMask} from './secrets.js';
import {mayWrite} from './session.js';
import {formsOf, valueView} from './value.js';
import {duration, size} from './words.js';
import {readPair} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./writes.js').Pair} Pair
 */

const TIME_LEFT_POLL_MS = 2000;

/** @param {Pair} pair */
const expires = pair => pair.ttl !== undefined || pair.leaseTtl !== undefined;

/** @param {Pair} pair */
const download = ({key, value}) => saveFile(shown(key.slice(folderOf(key).length)) || 'value', toArray(value));

/** @param {Pair} pair */
function copyButton({value}) {
  const text = toText(value);
  // Browsers have a clipboard only for localhost and https.
  return text !== null && navigator.clipboard && button('Copy', () => navigator.clipboard.writeText(text)
    .then(() => toast('Copied the value'), () => toast('The browser denied clipboard access')));
}

/**
 * @param {HTMLElement} root
 * @param {Bytes} key
 * @param {string} listLink The address without the key.
 * @param {AbortSignal} signal
 * @returns {() => Promise<number>} Brings the panel up to date, and returns the revision.
 */
export function keyPanel(root, key, listLink, signal) {
  const history = () => el('a', {class: 'button', href: link('history', {key})}, 'History');
  const title = () => el('div', 'row title', el('h2', 'mono', shown(key)), el('span', 'spacer'),
    el('a', {class: 'button', href: listLink}, 'Close'));
  /** @type {import('./value.js').Form | undefined} */
  let chosenForm;
  /** @type {Pair | undefined} */
  let shownPair;
  let isRevealed = false, timeLeft = '';

  /** @param {Pair} pair A renewal ends no watch, so this polls for as long as the pair is shown. */
  async function followTimeLeft(pair) {
    for (; shownPair === pair && !signal.aborted; await pause(TIME_LEFT_POLL_MS)) {
      timeLeft = await timeLeftOf(key, signal);
      if (!signal.aborted) root.querySelector('#time-left')?.replaceChildren(timeLeft);
    }
  }

  /** @type {(pair: Pair, lastChange: string) => void} */
  function draw(pair, lastChange) {
    if (pair.etag === 0) {
      fill(root, title(), emptyState('Key not found', 'If it was deleted, its history shows who deleted it.'),
        el('div', 'row centred', history(), mayWrite(key) && button('Create it', () => editKey(pair))));
      return;
    }
    const hasSecret = needsMask(key, pair.value), isMasked = hasSecret && !isRevealed;
    const forms = formsOf(pair.value), form = forms.find(f => f === chosenForm) ?? forms[0];
    fill(root, title(),
      el('div', 'row', mayWrite(key) && button('Edit', () => editKey(pair), 'primary'), history(), copyButton(pair),
        button('Download', () => download(pair)), el('span', 'spacer'),
        mayWrite(key) && button('Delete', () => confirmKeyDeletion(pair), 'risky')),
      el('div', 'row about', factList([
        ['Size', !isMasked && size(pair.value.length)],
        ['Revision (ETag)', String(pair.etag)],
        ['Written', lastChange],
        ['TTL', pair.ttl !== undefined && duration(1000 * pair.ttl)],
        ['Lease TTL', pair.leaseTtl !== undefined && duration(1000 * pair.leaseTtl)],
        ['Time left', expires(pair) && el('span', {id: 'time-left'}, timeLeft)],
        ['Permission', !mayWrite(key) && 'read-only'],
      ]), el('span', 'spacer'), el('div', '', !isMasked && choice('Value format', forms, form, name => {
        chosenForm = name;
        draw(pair, lastChange);
      })), hasSecret && maskButton(isMasked, () => {
        isRevealed = !isRevealed;
        draw(pair, lastChange);
      })),
      ...isMasked ? [el('div', 'value', dots())] : valueView(pair.value, form));
  }

  fill(root, title());
  // The value may be large, and most changes in its folder are of other keys.
  return async () => {
    const response = await ask(readUrl('db/', {prefix: key, limit: '1'}), {signal});
    const [first] = parse(response.text).items, etag = first && decode(first.key) === key ? first.etag : 0;
    if (etag !== shownPair?.etag) {
      const pair = await readPair(key, signal), lastChange = pair.etag === 0 ? '' : await lastChangeOf(pair, signal);
      if (signal.aborted) return response.index;
      shownPair = pair;
      draw(pair, lastChange);
      if (expires(pair)) followTimeLeft(pair);
    }
    return response.index;
  };
}
