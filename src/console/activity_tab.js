// The tab Activity: the response of /activity, which one member gathers from all.
import {HOME, askJson, asFailure, pause} from './api.js';
import {decode, shown} from './bytes.js';
import {choice, el, emptyState, factList, fill, notice} from './dom.js';
import {dots, revealButton} from './mask.js';
import {go, link} from './route.js';
import {needsMask} from './secrets.js';
import {user} from './session.js';
import {table} from './table.js';
import {age, duration, number, size} from './words.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {{requests: number, failed: number, refused: number, limited: number, bytes_in: number,
 *   bytes_out: number, time_us: number, waiting?: number}} Load
 * @typedef {{member: string, client: string, user: string}} Origin
 * @typedef {Origin & {api: string, prefix: string, key?: string, end?: string, lag: number}} Watch
 * @typedef {{lease?: string, key?: string, first_key?: string, ttl_ms: number, left_ms: number}} Lease
 * @typedef {{name: string, holder: string, waiting?: number, ttl_ms: number, left_ms: number}} Lock
 * @typedef {Origin & {age_ms: number, call: string, key: string, outcome: string, status?: string,
 *   bytes_in: number, bytes_out: number, time_us: number, spent_us: Record<string, number>}} Slow
 * @typedef {{window_ms: number, total: Load, members: (Load & {name: string, state: string})[],
 *   clients: (Load & {client: string})[], users: (Load & {user: string})[], prefixes: (Load & {prefix: string})[],
 *   watch_count: number, watches: Watch[], leases_known: boolean, lease_count: number, leases: Lease[],
 *   lock_count: number, locks: Lock[], slow: Slow[]}} Activity
 * @typedef {keyof typeof ORDERS} Order
 */

const POLL_MS = 2000, FEW_ROWS = 10;
const NAMED_SHARE = 0.1; // of a slow request's time

const ORDERS = {
  /** @param {Load} load */
  Requests: load => load.requests + (load.waiting ?? 0),
  /** @param {Load} load */
  Bytes: load => load.bytes_in + load.bytes_out,
  /** @param {Load} load */
  Time: load => load.time_us,
};

/** @type {Record<string, string>} */
const ABSENCES = {
  unreachable: 'is unreachable',
  no_answer: 'did not respond',
};

/**
 * @template Row
 * @param {{title: string, total?: number, none: string, most: number}} about
 * @param {import('./table.js').Column<Row>[]} columns
 * @param {Row[]} rows
 */
function section({title, none, most, total}, columns, rows) {
  const listed = rows.slice(0, most), all = total ?? rows.length;
  return el('section', {class: 'card', 'aria-label': title},
    el('h2', '', title, ' ', el('span', 'soft', all > listed.length && `${listed.length} of ${number(all)}`)),
    listed.length > 0 ? table(columns, listed) : el('p', 'soft', none));
}

/** @type {(parameter: 'key' | 'prefix', encoded: string) => Child} */
const keyLink = (parameter, encoded) =>
  encoded && el('a', {class: 'mono', href: link('keys', {[parameter]: decode(encoded)})}, shown(decode(encoded)));
/** @param {Origin} origin */
const who = origin => el('span', 'who', origin.user && el('bdi', '', origin.user), el('span', 'soft', origin.client));
/** @type {(share: number, label: string) => HTMLElement} */
const bar = (share, label) => el('progress', {value: share.toFixed(3), 'aria-label': label});
/** @param {Lease | Lock} row */
const timeLeft = ({left_ms: left, ttl_ms: ttl}) =>
  ttl > 0 ? el('span', 'gauge', `${age(left)} of ${duration(ttl)}`, bar(left / ttl, 'Time left')) : 'no limit';
/** @type {(a: Activity, amount: number) => number} */
const perSecond = (a, amount) => amount * 1000 / Math.max(1, a.window_ms);
/** @param {Load} load */
const failures = load => load.failed + load.refused;
/** @param {Load} load */
const meanTime = load => load.requests > 0 ? duration(load.time_us / load.requests / 1000) : '–';

/** @type {(a: Activity, order: Order, most: number) => HTMLElement[]} */
function loadSections(a, order, most) {
  const measure = ORDERS[order];
  /**
   * @template {Load} Row
   * @param {string} title
   * @param {Row[]} rows
   * @param {(row: Row) => Child} name
   */
  const by = (title, rows, name) => section({title: `By ${title.toLowerCase()}`, none: 'No requests.', most}, [
    [title, row => el('span', 'gauge', name(row), bar(measure(row) / (measure(a.total) || 1), 'Share of total'))],
    ['Requests/s', row => number(Number(perSecond(a, row.requests).toFixed(2))), 'number'],
    ['Failed', row => el('span', failures(row) > 0 ? 'failed' : 'soft', number(failures(row))), 'number'],
    ['Limited', row => row.limited > 0 && el('span', 'failed', number(row.limited)), 'number'],
    ['Waiting', row => row.waiting ? number(row.waiting) : '', 'number'],
    ['In/s', row => size(perSecond(a, row.bytes_in)), 'number'],
    ['Out/s', row => size(perSecond(a, row.bytes_out)), 'number'],
    ['Mean latency', meanTime, 'number'],
  ], [...rows].sort((x, y) => measure(y) - measure(x)));
  return [
    by('Prefix', a.prefixes, row => keyLink('prefix', row.prefix) || el('i', 'soft', 'none')),
    el('div', 'stack',
      by('Client', a.clients, row => el('span', 'mono', row.client)),
      by('User', a.users, row => row.user ? el('bdi', '', row.user) : el('i', 'soft', 'none')),
      by('Member', a.members.filter(m => m.state === 'ok'), row => el('span', '', row.name))),
  ];
}

/** @param {Slow} slow */
const partsOfTime = slow => Object.entries(slow.spent_us).filter(([, us]) => us >= NAMED_SHARE * slow.time_us)
  .sort((x, y) => y[1] - x[1]).map(([part, us]) => `${part} ${duration(us / 1000)}`).join(', ');

/** @type {(a: Activity, most: number) => HTMLElement} */
const slowSection = (a, most) => section({title: 'Slow requests', none: 'No slow requests.', most}, [
  ['Call', slow => el('span', '', `${slow.call} `, keyLink('key', slow.key))],
  ['From', who],
  ['Member', slow => slow.member],
  ['Outcome', slow => [slow.outcome, slow.status].filter(Boolean).join(', ')],
  ['In, out', slow => `${size(slow.bytes_in)}, ${size(slow.bytes_out)}`],
  ['Spent on', partsOfTime],
  ['Latency', slow => el('b', '', duration(slow.time_us / 1000)), 'number'],
  ['Age', slow => age(slow.age_ms), 'number'],
], a.slow);

/** @param {Watch} watch */
function watchedKeys({prefix, key, end}) {
  if (key === undefined) return keyLink('prefix', prefix) || 'all keys';
  return el('span', '', keyLink('key', key), end && el('span', 'mono', ` … ${shown(decode(end))}`));
}

/** @type {(a: Activity, most: number) => HTMLElement} */
const watchSection = (a, most) => section({title: 'Watches', total: a.watch_count, none: 'No open watches.', most}, [
  ['Keys', watchedKeys], ['From', who], ['Member', watch => watch.member], ['API', watch => watch.api],
  ['Revisions behind', watch => number(watch.lag), 'number'],
], a.watches);

/** @type {Set<string>} */
const revealedLocks = new Set();

/** @type {(lock: Lock) => Child[]} The holder is the value of the lock's key. */
function holderOf(lock) {
  const name = decode(lock.name), holder = shown(decode(lock.holder));
  if (!needsMask(name, decode(lock.holder))) return [holder];
  return [revealedLocks.has(name) ? holder : dots(), revealButton(name, revealedLocks, () => holderOf(lock))];
}

/** @type {(a: Activity, most: number) => HTMLElement[]} */
function holdingSections(a, most) {
  /** @param {string} none */
  const ifKnown = none => a.leases_known ? none : 'This list comes from the leader, and no leader responded.';
  return [
    section({title: 'Locks', total: a.lock_count, none: ifKnown('No lock is held.'), most}, [
      ['Lock', lock => el('span', 'mono', shown(decode(lock.name)))],
      ['Holder', lock => el('span', 'mono', ...holderOf(lock))],
      ['Waiting', lock => lock.waiting !== undefined && number(lock.waiting), 'number'], ['Time left', timeLeft],
    ], a.locks),
    section({title: 'Leases and keys with a TTL', total: a.lease_count, none: ifKnown('None.'), most}, [
      ['Lease or key', lease => keyLink('key', lease.key ?? '') || el('span', 'mono', lease.lease)],
      ['First key', lease => keyLink('key', lease.first_key ?? '')], ['Time left', timeLeft],
    ], a.leases),
  ];
}

/** @type {(a: Activity, order: Order, most: number) => Child[]} */
const report = (a, order, most) => [
  el('div', '', ...a.members.filter(m => m.state !== 'ok').map(m =>
    notice('warn', `Statistics for ${m.name} are missing: it ${ABSENCES[m.state] ?? m.state}.`))),
  el('section', {class: 'card totals', 'aria-label': 'Totals'}, factList([
    ['Requests', `${number(Number(perSecond(a, a.total.requests).toFixed(1)))} /s`],
    ['Failed', number(failures(a.total))],
    ['In', `${size(perSecond(a, a.total.bytes_in))}/s`],
    ['Out', `${size(perSecond(a, a.total.bytes_out))}/s`],
    ['Mean latency', meanTime(a.total)],
    ['Watches', number(a.watch_count)],
  ])),
  el('div', 'grid wide loads', ...loadSections(a, order, most)),
  slowSection(a, most),
  watchSection(a, most),
  el('div', 'grid wide', ...holdingSections(a, most)),
];

/** @type {import('./route.js').Tab} */
export function activityTab(root) {
  const tools = el('div', 'row'), problem = el('div', {role: 'alert'}), body = el('div', {id: 'activity'});
  const orders = /** @type {Order[]} */ (Object.keys(ORDERS));
  let isPaused = false;
  /** @type {Activity | null} */
  let activity = null;
  const span = el('span', 'soft');
  root.append(el('div', 'row heading', el('h1', '', 'Activity'), span, el('span', 'spacer'), tools), problem, body);

  return async ({by, rows}, signal) => {
    if (!user.admin) {
      fill(body, el('div', 'card', emptyState('Permission denied', `${user.name} lacks the admin permission.`)));
      return;
    }
    const order = orders.find(name => name.toLowerCase() === by) ?? 'Requests';

    function togglePause() {
      isPaused = !isPaused;
      draw();
    }

    /** @param {Activity | null} [fresh] */
    function draw(fresh = activity) {
      activity = fresh;
      fill(span, fresh && `in the last ${age(fresh.window_ms)}`);
      fill(tools, choice('Sort by', orders, order, name => go('activity', {by: name.toLowerCase(), rows})),
        el('a', {class: 'button', href: link('activity', {by, rows: rows ? undefined : 'all'})},
          rows ? 'Fewer rows' : 'All rows'),
        el('button', {type: 'button', onclick: togglePause}, isPaused ? 'Resume' : 'Pause'));
      fill(body, ...fresh ? report(fresh, order, rows ? Infinity : FEW_ROWS) : [el('p', 'soft', 'Loading…')]);
    }

    for (draw(); !signal.aborted; await pause(POLL_MS)) {
      if (isPaused) continue;
      try {
        draw(await askJson(HOME + 'activity', {signal}));
        fill(problem);
      } catch (error) {
        if (!signal.aborted) fill(problem, notice('bad', asFailure(error).message));
      }
    }
  };
}
