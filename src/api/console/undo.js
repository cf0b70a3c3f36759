// The dialogue that shows what an undo would do, and then does it.
import {asFailure} from './api.js';
import {decode, shown} from './bytes.js';
import {keyList, openDialog} from './dialog.js';
import {el, fill, notice} from './dom.js';
import {query} from './route.js';
import {count} from './words.js';
import {postToLeader} from './writes.js';

/**
 * @typedef {{revision: number, restored: number, deleted: number, skipped: number,
 *   restored_keys: string[], deleted_keys: string[], skipped_keys: string[]}} Plan
 */

const CHANGED_SINCE = 409;

/** @type {(total: number, keys: string[], fate: string) => import('./dom.js').Child} */
const group = (total, keys, fate) =>
  total > 0 && el('div', 'field', el('b', '', `${count(total, 'key')} ${fate}`), keyList(keys.map(decode), total));

/** @type {(title: string, parameters: import('./route.js').Parameters) => void} */
function confirmUndo(title, parameters) {
  const dialog = openDialog(title, {label: 'Preview again', kind: 'primary', run: () => plan ? undo(plan) : preview()});
  /** @type {Plan | null} */
  let plan = null;

  /** @param {Plan} fresh */
  function show(fresh) {
    const total = fresh.restored + fresh.deleted;
    plan = fresh;
    dialog.tell(null);
    fill(dialog.body,
      el('p', 'soft', total > 0 ? 'Nothing has changed yet. An undo can itself be undone.' : 'Nothing would change.'),
      group(fresh.restored, fresh.restored_keys, 'will get the former value'),
      group(fresh.deleted, fresh.deleted_keys, 'will be deleted'),
      group(fresh.skipped, fresh.skipped_keys, 'with a time to live or a lease will be left alone'));
    Object.assign(dialog.submit, {textContent: `Change ${count(total, 'key')}`, disabled: total === 0});
  }

  /** @param {unknown} error */
  function showRefusal(error) {
    const {status, fields} = asFailure(error);
    plan = null;
    dialog.submit.textContent = 'Preview again';
    fill(dialog.body);
    if (status !== CHANGED_SINCE || !fields.changed_keys) throw error;
    fill(dialog.body, group(fields.changed, fields.changed_keys, 'changed since'));
    dialog.tell(notice('warn', el('b', '', 'Nothing was undone, since later changes would be lost.'),
      parameters.revision && ' Undo those first.'));
  }

  const preview = () => postToLeader('undo' + query({...parameters, 'dry-run': '1'})).then(show, showRefusal);

  /** @param {Plan} seen An undo of a revision has its condition in itself. */
  const undo = seen => postToLeader('undo' + query({...parameters, seen: parameters.to && String(seen.revision)})).then(
    done => dialog.finish(`Changed ${count(done.restored + done.deleted, 'key')} in revision ${done.revision}`),
    showRefusal);

  dialog.body.append(el('p', 'soft', 'Working out what would change…'));
  dialog.attempt(preview);
}

/** @param {number} revision */
export const undoRevision = revision => confirmUndo(`Undo revision ${revision}?`, {revision: String(revision)});

/** @type {(prefix: import('./bytes.js').Bytes, revision: number) => void} */
export const rollBack = (prefix, revision) => confirmUndo(
  `Roll ${prefix ? shown(prefix) : 'all keys'} back to revision ${revision}?`,
  {prefix, all: prefix ? undefined : '1', to: String(revision)});
