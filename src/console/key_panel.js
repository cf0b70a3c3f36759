// One key with its value, beside the list of the tab Keys.
import {LINES, ask, parse, parseLines} from './api.js';
import {decode, folderOf, shown, toArray, toText} from './bytes.js';
import {confirmKeyDeletion} from './deletion.js';
import {toast} from './dialog.js';
import {button, choice, el, emptyState, factList, fill} from './dom.js';
import {saveFile} from './download.js';
import {editKey} from './editor.js';
import {dots, maskButton} from './mask.js';
import {readUrl} from './members.js';
import {link} from './route.js';
import {needsMask} from './secrets.js';
import {mayWrite} from './session.js';
import {formsOf, valueView} from './value.js';
import {duration, moment, size} from './words.js';
import {readPair} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./writes.js').Pair} Pair
 */

/** @param {Pair} pair */
const download = ({key, value}) => saveFile(shown(key.slice(folderOf(key).length)) || 'value', toArray(value));

/** @param {Pair} pair */
function copyButton({value}) {
  const text = toText(value);
  // Browsers have a clipboard only for localhost and https.
  return text !== null && navigator.clipboard && button('Copy', () => navigator.clipboard.writeText(text)
    .then(() => toast('Copied the value'), () => toast('The browser denied clipboard access')));
}

/** @type {(pair: Pair, signal: AbortSignal) => Promise<string>} Empty: the history does not have it. */
async function lastChangeOf({key, etag}, signal) {
  const url = readUrl('history/', {prefix: key, revision: String(etag), summary: '1'});
  const [line] = await ask(url, {signal, accept: LINES}).then(response => parseLines(response.text), () => []);
  return line ? `${moment(new Date(line.time))}, by ${line.user ?? line.client}` : '';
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
  let shownEtag = -1, isRevealed = false;

  /** @type {(pair: Pair, lastChange: string) => void} */
  function draw(pair, lastChange) {
    shownEtag = pair.etag;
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
    if (etag !== shownEtag) {
      const pair = await readPair(key, signal), lastChange = pair.etag === 0 ? '' : await lastChangeOf(pair, signal);
      if (!signal.aborted) draw(pair, lastChange);
    }
    return response.index;
  };
}
