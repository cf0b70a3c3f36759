// The dialogue that shows what an undo would do, and then does it.
import {ask, asFailure, parseLines} from './api.js';
import {commonPrefixOf, decode, shown, valueOf} from './bytes.js';
import {isOutcomeUnknown, keyList, openDialog} from './dialog.js';
import {diffView} from './diff.js';
import {button, choice, el, fill, notice} from './dom.js';
import {readUrl} from './members.js';
import {query} from './route.js';
import {count, list} from './words.js';
import {postToLeader} from './writes.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {import('./history_tab.js').Change} Change
 * @typedef {import('./route.js').Query} Query
 * @typedef {keyof typeof TTL_CHOICES} TtlChoice
 * @typedef {{revision: number, restored: number, deleted: number, skipped: number, left?: number,
 *   restored_keys: string[], deleted_keys: string[], skipped_keys: string[], left_keys?: string[],
 *   may_fill?: boolean, diff?: Change[]}} Plan
 */

const CONFLICT = 409;
const DIFF_KEYS = 20, NAMED_PREFIXES = 3, PREFIXES_MAX = 100, PAGE_KEYS = 10000;

/** Keys with a TTL are often locks, so the user must choose. No undo restores a key with a lease. */
const TTL_CHOICES = {'Skip them': {'skip-ttl': '1'}, 'Undo them too': {'include-ttl': '1', 'skip-ttl': '1'}};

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

/** @type {(parameters: Query) => Promise<Plan>} */
function dryRun(parameters) {
  const path = 'undo' + query({...parameters, 'dry-run': '1'});
  return postToLeader(`${path}&diff&limit=${DIFF_KEYS}`);
}

/** @param {Plan} plan */
const totalOf = plan => plan.restored + plan.deleted;

/** @type {(plan: Plan) => import('./dom.js').Child[]} */
const planView = plan => [
  el('p', 'soft',
    totalOf(plan) > 0 ? 'Nothing has changed yet. An undo can itself be undone.' : 'Nothing would change.'),
  group(plan.restored, plan.restored_keys, 'will be restored'),
  group(plan.deleted, plan.deleted_keys, 'will be deleted'),
  group(plan.skipped, plan.skipped_keys, 'with a TTL or a lease will be skipped'),
  group(plan.left ?? 0, plan.left_keys ?? [], 'that another user has changed since will be skipped'),
  plan.may_fill && notice('warn', 'The store may become full and reject writes until keys are deleted.'),
  differences(plan.diff ?? [], totalOf(plan)),
];

/** @type {(names: Bytes[]) => Bytes[]} The longest prefix in each top directory, unless there are too many. */
function prefixesCovering(names) {
  const prefixes = [...Map.groupBy(names, name => name.split('/')[0]).values()].map(commonPrefixOf);
  return prefixes.length > PREFIXES_MAX ? [commonPrefixOf(prefixes)] : prefixes;
}

/** @type {(revision: string) => Promise<Bytes[]>} They cover all keys of the revision. None: all keys. */
async function prefixesOf(revision) {
  /** @type {Bytes[]} */
  let prefixes = [];
  /** @type {string | undefined} */
  let before;
  do {
    const page = await ask(readUrl('history/', {revision, keys: '1', limit: String(PAGE_KEYS), before}));
    const lines = parseLines(page.text);
    prefixes = prefixesCovering([...prefixes, ...lines.filter(line => line.key).map(line => decode(line.key))]);
    before = lines.at(-1)?.next;
  } while (before);
  return prefixes.includes('') ? [] : prefixes;
}

/** @type {(parameters: Query) => Promise<Query>} The rollback that leads to the same state of the keys. */
async function asRollback(parameters) {
  const {revision, ...others} = parameters;
  if (typeof revision !== 'string') return parameters;
  return {...others, ...backTo(await prefixesOf(revision), Number(revision) - 1)};
}

/** @type {(title: string, parameters: Query) => void} */
function confirmUndo(title, parameters) {
  /** @type {Plan | null} */
  let plan = null;
  /** @type {TtlChoice | undefined} */
  let ttlChoice;
  let mayBeDone = false; // a response has been lost
  const dialog = openDialog(title,
    {label: 'Preview again', kind: 'primary', run: () => plan ? undo(plan) : preview(), isWrite: () => plan !== null});
  const request = () => ({...parameters, ...ttlChoice && TTL_CHOICES[ttlChoice]});

  /** @param {TtlChoice} chosen */
  const chooseForTtls = chosen => dialog.attempt(() => {
    ttlChoice = chosen;
    return preview();
  });

  const ttlQuestion = () => el('div', 'field',
    el('p', '', 'Keys with a TTL or a lease are often locks and sessions. A restored key starts with its full TTL.'),
    el('div', 'row', choice('Keys with a TTL', /** @type {TtlChoice[]} */ (Object.keys(TTL_CHOICES)), ttlChoice,
      chooseForTtls)));

  /** @param {Plan} fresh */
  function show(fresh) {
    const total = totalOf(fresh);
    plan = fresh;
    dialog.tell(null);
    fill(dialog.body, ttlChoice && ttlQuestion(), ...planView(fresh));
    Object.assign(dialog.submit, {textContent: `Change ${count(total, 'key')}`, disabled: total === 0});
  }

  /** @param {number} to */
  const offerRollback = to => button(`Roll back to revision ${to}…`, () => dialog.attempt(async () => {
    const prefixes = await prefixesOf(String(parameters.revision));
    if (!dialog.element.open) return;
    dialog.element.close();
    rollBack(prefixes, to);
  }));

  /** @param {Record<string, any>} refusal */
  function showChanged({changed, changed_keys: keys, to}) {
    fill(dialog.body, group(changed, keys, 'changed since'), to && !mayBeDone && el('div', 'field',
      el('p', '', 'A rollback also undoes all later changes to keys with the same prefix. It has a preview.'),
      el('div', 'row', offerRollback(to))));
    dialog.tell(mayBeDone ?
      notice('warn', el('b', '', 'The first attempt may have taken effect.'),
        ' The keys have changed since the preview, so it was not repeated. See History before you undo anything.') :
      notice('warn', el('b', '', 'Nothing was undone, because later changes would be lost.')));
  }

  /** @param {unknown} error */
  function showRefusal(error) {
    const {status, fields} = asFailure(error);
    plan = null;
    Object.assign(dialog.submit, {textContent: 'Preview again', disabled: false});
    fill(dialog.body, ttlChoice && ttlQuestion());
    if (status === CONFLICT && fields.changed_keys) return showChanged(fields);
    if (status !== CONFLICT || !fields.skipped_keys) throw error;
    fill(dialog.body, ttlQuestion(), group(fields.skipped, fields.skipped_keys, 'with a TTL or a lease'));
    dialog.tell(null);
    dialog.submit.disabled = true;
  }

  const preview = () => dryRun(request()).then(show, showRefusal);

  /** Whether the keys are in the state that the undo leads to. */
  const isDone = async () => totalOf(await dryRun({'skip-ttl': '1', ...await asRollback(request())})) === 0;

  /** @param {Plan} seen An undo of a revision has its condition in itself. */
  async function undo(seen) {
    if (mayBeDone && await isDone()) return dialog.finish('The first attempt had taken effect');
    try {
      const done = await postToLeader('undo' + query({...request(), seen: parameters.to && String(seen.revision)}));
      dialog.finish(`Changed ${count(totalOf(done), 'key')} in revision ${done.revision}`);
    } catch (error) {
      if (!isOutcomeUnknown(asFailure(error))) return showRefusal(error);
      mayBeDone = true;
      throw error;
    }
  }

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

/** @type {(prefixes: Bytes[], revision: number) => Query} */
const backTo = (prefixes, revision) =>
  ({prefix: prefixes, all: prefixes.length > 0 ? undefined : '1', to: String(revision)});

/** @type {(prefixes: Bytes[], revision: number) => void} */
export const rollBack = (prefixes, revision) =>
  confirmUndo(`Roll ${keysOf(prefixes)} back to revision ${revision}?`, backTo(prefixes, revision));

/** @type {(prefixes: Bytes[], user: Bytes, first: number) => void} */
export const undoUser = (prefixes, user, first) =>
  confirmUndo(`Undo the changes by ${shown(user)} to ${keysOf(prefixes)} from revision ${first} on?`,
    {...backTo(prefixes, first - 1), by: user});
