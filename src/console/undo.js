// The dialogue that shows what an undo would do, and then does it.
import {asFailure} from './api.js';
import {decode, shown, valueOf} from './bytes.js';
import {keyList, openDialog} from './dialog.js';
import {diffView} from './diff.js';
import {el, fill, notice} from './dom.js';
import {query} from './route.js';
import {count, list} from './words.js';
import {postToLeader} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./history_tab.js').Change} Change
 * @typedef {{revision: number, restored: number, deleted: number, skipped: number, left?: number,
 *   restored_keys: string[], deleted_keys: string[], skipped_keys: string[], left_keys?: string[],
 *   may_fill?: boolean, diff?: Change[]}} Plan
 */

const CHANGED_SINCE = 409;
const DIFF_KEYS = 20, NAMED_PREFIXES = 3;

/** @type {(total: number, keys: string[], fate: string) => import('./dom.js').Child} */
const group = (total, keys, fate) =>
  total > 0 && el('div', 'field', el('b', '', `${count(total, 'key')} ${fate}`), keyList(keys.map(decode), total));

/** @type {(changes: Change[], total: number) => import('./dom.js').Child} */
const differences = (changes, total) => changes.length > 0 && el('details', 'differences',
  el('summary', '',
    changes.length < total ? `Differences of the first ${count(changes.length, 'key')}` : 'Differences'),
  ...changes.map(change => el('div', 'change', el('div', 'mono', shown(decode(change.key))),
    diffView(decode(change.key), change.previous ? valueOf(change.previous) : null,
      change.deleted ? null : valueOf(change)))));

/** @type {(parameters: import('./route.js').Query) => Promise<Plan>} */
function dryRun(parameters) {
  const path = 'undo' + query({...parameters, 'dry-run': '1'});
  return postToLeader(`${path}&diff&limit=${DIFF_KEYS}`);
}

/** @type {(title: string, parameters: import('./route.js').Query) => void} */
function confirmUndo(title, parameters) {
  const dialog = openDialog(title, {label: 'Preview again', kind: 'primary', run: () => plan ? undo(plan) : preview()});
  /** @type {Plan | null} */
  let plan = null;
  /** @type {import('./route.js').Query} */
  let consent = {};

  /** @param {Plan} fresh */
  function show(fresh) {
    const total = fresh.restored + fresh.deleted;
    plan = fresh;
    dialog.tell(null);
    fill(dialog.body,
      el('p', 'soft', total > 0 ? 'Nothing has changed yet. An undo can itself be undone.' : 'Nothing would change.'),
      group(fresh.restored, fresh.restored_keys, 'will be restored'),
      group(fresh.deleted, fresh.deleted_keys, 'will be deleted'),
      group(fresh.skipped, fresh.skipped_keys, 'with a TTL or a lease will be skipped'),
      group(fresh.left ?? 0, fresh.left_keys ?? [], 'that another user has changed since will be skipped'),
      fresh.may_fill && notice('warn', 'The store may become full and reject writes until keys are deleted.'),
      differences(fresh.diff ?? [], total));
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
    dialog.tell(notice('warn', el('b', '', 'Nothing was undone, because later changes would be lost.'),
      parameters.revision && ' Undo the later changes first.'));
  }

  /** @param {unknown} error Confirming a preview that lists the skipped keys is consent. */
  function previewWithSkipped(error) {
    if (!asFailure(error).fields.skipped_keys) throw error;
    consent = {'skip-ttl': '1'};
    return dryRun({...parameters, ...consent});
  }

  const preview = () => dryRun(parameters).catch(previewWithSkipped).then(show, showRefusal);

  /** @param {Plan} seen An undo of a revision has its condition in itself. */
  const undo = seen => postToLeader(
    'undo' + query({...parameters, ...consent, seen: parameters.to && String(seen.revision)})).then(
    done => dialog.finish(`Changed ${count(done.restored + done.deleted, 'key')} in revision ${done.revision}`),
    showRefusal);

  dialog.body.append(el('p', 'soft', 'Preparing the preview…'));
  dialog.attempt(preview);
}

/** @param {number} revision */
export const undoRevision = revision => confirmUndo(`Undo revision ${revision}?`, {revision: String(revision)});

/** @param {Bytes[]} prefixes None: all keys. */
function keysOf(prefixes) {
  if (prefixes.length === 0) return 'all keys';
  return prefixes.length > NAMED_PREFIXES ? count(prefixes.length, 'prefix', 'prefixes') : list(prefixes.map(shown));
}

/** @type {(prefixes: Bytes[], revision: number) => import('./route.js').Query} */
const backTo = (prefixes, revision) =>
  ({prefix: prefixes, all: prefixes.length > 0 ? undefined : '1', to: String(revision)});

/** @type {(prefixes: Bytes[], revision: number) => void} */
export const rollBack = (prefixes, revision) =>
  confirmUndo(`Roll ${keysOf(prefixes)} back to revision ${revision}?`, backTo(prefixes, revision));

/** @type {(prefixes: Bytes[], user: Bytes, first: number) => void} */
export const undoUser = (prefixes, user, first) =>
  confirmUndo(`Undo the changes by ${shown(user)} to ${keysOf(prefixes)} from revision ${first} on?`,
    {...backTo(prefixes, first - 1), by: user});
