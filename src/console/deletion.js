// The dialogues that delete a key or a folder.
import {shown} from './bytes.js';
import {keyList, openDialog} from './dialog.js';
import {diffView} from './diff.js';
import {el, fill, notice} from './dom.js';
import {lastChangeOf} from './key_facts.js';
import {count} from './words.js';
import {countFolder, deleteFolder, deleteKey, readPair} from './writes.js';

const NAMED_KEYS = 100;
const WAY_BACK = 'You can undo this in History, except for keys with a lease.';

/** @param {import('./writes.js').Pair} pair As its user has seen it. */
export function confirmKeyDeletion(pair) {
  const dialog = openDialog('Delete this key?', {label: 'Delete', kind: 'danger', run});
  let seen = pair;

  /** @param {import('./writes.js').Pair} present */
  async function showConflict(present) {
    const lastChange = await lastChangeOf(present);
    dialog.tell(notice('warn', el('b', '', 'Not deleted: the key was changed concurrently.'),
      lastChange && ` Written at ${lastChange}.`, diffView(pair.key, seen.value, present.value)));
    dialog.submit.textContent = 'Delete anyway';
    seen = present;
  }

  async function run() {
    if (await deleteKey(seen)) return dialog.finish(`Deleted ${shown(pair.key)}`);
    const present = await readPair(pair.key);
    if (present.etag === 0) dialog.finish(`${shown(pair.key)} was already deleted`);
    else await showConflict(present);
  }

  dialog.body.append(keyList([pair.key], 1), el('p', 'soft', WAY_BACK));
}

/** @param {import('./bytes.js').Bytes} folder */
export function confirmFolderDeletion(folder) {
  const dialog = openDialog(`Delete all keys in ${shown(folder)}?`,
    {label: 'Count again', kind: 'danger', run, isWrite: () => counted.total > 0});
  let counted = {total: 0, seen: 0};

  /** @param {Awaited<ReturnType<typeof countFolder>>} found */
  function show(found) {
    counted = found;
    fill(dialog.body, keyList(found.first, found.total), el('p', 'soft', WAY_BACK));
    dialog.submit.textContent = `Delete ${count(found.total, 'key')}`;
    dialog.submit.disabled = found.total === 0;
  }

  const preview = async () => show(await countFolder(folder, NAMED_KEYS));

  async function run() {
    if (counted.total === 0) return preview();
    if (await deleteFolder(folder, counted.seen)) return dialog.finish(`Deleted the keys in ${shown(folder)}`);
    await preview();
    dialog.tell(
      notice('warn', 'Not deleted: keys in this directory were written concurrently. The list has been refreshed.'));
  }

  dialog.body.append(el('p', 'soft', 'Counting the keys…'));
  dialog.attempt(preview);
}
