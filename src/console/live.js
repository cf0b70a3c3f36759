// Keeps a view of keys up to date.
//
// A watch only says that the view must be loaded again: it is closed at its first change. So the
// cost is that of the view, however many keys are written, and any member can be the next to ask.
//
// A browser has six connections to a host for all its windows, and a watch takes one. So only the
// window with the focus keeps its watch open; others look briefly, and hidden ones not at all.
import {LINES, asFailure, exchange, pause, sleep} from './api.js';
import {readUrl} from './members.js';

const LEAST_REST_MS = 400, RETRY_MS = 2000;
const PAUSE_FACTOR = 4; // the pause after a slow view has loaded, as a multiple of its loading time
const GLANCE_MS = 250, GLANCE_REST_MS = 1000, WATCH_MS = 60000;
const SILENCE_MS = 15000; // a member sends a revision every 10 s

const events = new EventTarget();

/** Has the views loaded again at once, as after a write of this user. */
export const refresh = () => events.dispatchEvent(new Event('refresh'));

/** @type {(listener: () => void, signal: AbortSignal) => void} */
export const onRefresh = (listener, signal) => events.addEventListener('refresh', listener, {signal});

/**
 * @typedef {object} Watch
 * @property {import('./bytes.js').Bytes} prefix
 * @property {number} since No key with the prefix has changed between the view and this revision.
 */

/** @type {(response: Response, watch: Watch) => Promise<boolean>} False: it is released without a change. */
async function readUntilChange(response, watch) {
  const reader = /** @type {ReadableStream<Uint8Array>} */ (response.body).getReader(), decoder = new TextDecoder();
  let reading = reader.read(), heard = Date.now(), text = '';
  for (const begun = Date.now(); Date.now() - heard < SILENCE_MS;) {
    const piece = await Promise.race([reading, sleep(GLANCE_MS)]);
    if (!piece) {
      if (!document.hasFocus() || document.hidden || Date.now() - begun > WATCH_MS) return false;
      continue;
    }
    if (piece.done) return true;
    text = (text + decoder.decode(piece.value)).replace(/{"revision":(\d+)}\n/g, (_, revision) => {
      watch.since = Number(revision);
      return '';
    });
    if (/"key"|"gone"/.test(text)) return true;
    reading = reader.read();
    heard = Date.now();
  }
  return true;
}

/** @type {(watch: Watch, signal: AbortSignal) => Promise<void>} It also ends if a change may have been missed. */
async function untilChange(watch, signal) {
  while (!signal.aborted) {
    const url = readUrl('db/', {watch: '1', prefix: watch.prefix, since: String(watch.since)});
    const options = {signal, accept: LINES, timeoutMs: WATCH_MS + SILENCE_MS};
    try {
      if (await exchange(url, options, response => readUntilChange(response, watch))) return;
    } catch {
      return sleep(RETRY_MS);
    }
    await pause(document.hasFocus() ? 0 : GLANCE_REST_MS);
  }
}

/**
 * Calls `load` at once and after changes of keys with the prefix, until the signal.
 * @param {import('./bytes.js').Bytes} prefix
 * @param {AbortSignal} signal
 * @param {() => Promise<number>} load It returns the revision of what it has shown.
 * @param {(failure: import('./api.js').Failure | null) => void} report It is called after each load.
 */
export async function keepFresh(prefix, signal, load, report) {
  while (!signal.aborted) {
    const begun = Date.now(), turn = new AbortController();
    const interrupted = new Promise(resolve => {
      events.addEventListener('refresh', resolve, {signal: turn.signal});
      signal.addEventListener('abort', resolve, {signal: turn.signal});
    });
    const outcome = await load().catch(asFailure);
    if (signal.aborted) return turn.abort();
    report(typeof outcome === 'number' ? null : outcome);
    const rest = pause(Math.max(LEAST_REST_MS, PAUSE_FACTOR * (Date.now() - begun)));
    const due = typeof outcome === 'number' ? untilChange({prefix, since: outcome}, turn.signal) : sleep(RETRY_MS);
    await Promise.race([Promise.all([due, rest]), interrupted]);
    turn.abort();
  }
}
