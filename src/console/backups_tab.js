// The tab Backups: each member's scheduled backups, from /backups.
import {askJson, asFailure} from './api.js';
import {toast} from './dialog.js';
import {button, el, emptyState, fill, notice} from './dom.js';
import {fetchFile, saveFile} from './download.js';
import {isReached, members, onMembers, responds} from './members.js';
import {user} from './session.js';
import {table} from './table.js';
import {count, day, number, size} from './words.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./api.js').Failure} Failure
 * @typedef {import('./members.js').Member} Member
 * @typedef {{name: string, member: string, time: string, revision: number, keys: number, size: number,
 *   uploaded?: boolean}} Listed
 * @typedef {Listed & {url: string}} Backup
 * @typedef {{member: string, backups: Listed[], of_other_clusters: number, incomplete?: boolean}} Listing
 * @typedef {object} Source The state of one member's listing.
 * @property {string} url
 * @property {string} version The result of `versionOf` when the listing was requested.
 * @property {boolean} isLoading
 * @property {Listing} [listing]
 * @property {Failure} [failure]
 */

const FIRST_ROWS = 5, MORE_ROWS = 100;
const NOT_FOUND = 404;

/** @type {Map<string, {received: number, request: AbortController}>} By file name. They outlast the tab. */
const downloads = new Map();
/** @type {Map<string, string>} Why the last download of a member's backup failed, by member name. */
const downloadErrors = new Map();

/** @type {(backup: Backup, draw: () => void) => Promise<void>} */
async function download({name, member, url}, draw) {
  const state = {received: 0, request: new AbortController()}, {signal} = state.request;
  downloads.set(name, state);
  downloadErrors.delete(member);
  addEventListener('beforeunload', event => event.preventDefault(), {signal});
  draw();
  try {
    saveFile(name, await fetchFile(url, signal, bytes => state.received = bytes));
    toast(`Downloaded ${name}`);
  } catch (error) {
    if (!signal.aborted) {
      downloadErrors.set(member, `${name} was not downloaded. ${explain(asFailure(error), state.received)}`);
      toast('The download failed');
    }
  } finally {
    state.request.abort();
    downloads.delete(name);
    draw();
  }
}

/** @type {(failure: Failure, received: number) => string} */
function explain(failure, received) {
  if (received > 0)
    return 'The transfer was interrupted, or the file is too large for this browser. Try again, or use raftctl backup.';
  return failure.status === NOT_FOUND ? 'The responding member does not have it; it may have expired.' :
    failure.message;
}

/** @type {(backup: Backup, draw: () => void) => HTMLElement} */
function downloadControl(backup, draw) {
  const state = downloads.get(backup.name);
  return el('div', {class: 'row', title: backup.name},
    el('span', 'soft', state && `${Math.floor(100 * state.received / (backup.size || 1))}%`),
    state ? button('Cancel', () => state.request.abort(), 'quiet') :
      button('Download', () => download(backup, draw), 'quiet'));
}

/** @param {Date} date */
const dayAndTime = date => `${day(date)}, ${date.toLocaleTimeString('en-GB', {timeStyle: 'long'})}`;

/** @type {(backups: Backup[], draw: () => void) => HTMLElement} */
const backupTable = (backups, draw) => table([
  ['Time', ({time}) => el('time', {datetime: time, title: time}, dayAndTime(new Date(time)))],
  ['Revision', backup => String(backup.revision), 'number'],
  ['Keys', backup => number(backup.keys), 'number'],
  ['Size', backup => size(backup.size), 'number'],
  ['Uploaded', ({uploaded}) => uploaded !== undefined && (uploaded ? 'yes' : 'no'), 'number'],
  ['File', backup => downloadControl(backup, draw), 'actions'],
], backups);

/** @type {(sources: Source[]) => Backup[]} Newest first. Members that share a directory list the same files. */
function backupsIn(sources) {
  /** @type {Map<string, Backup>} */
  const byName = new Map();
  for (const {url, listing} of sources)
    for (const file of listing?.backups ?? [])
      if (!byName.has(file.name) || file.member === listing?.member)
        byName.set(file.name, {...file, url: `${url}backups/${encodeURIComponent(file.name)}`});
  return [...byName.values()].sort((a, b) => b.time.localeCompare(a.time) || b.revision - a.revision);
}

/** @type {(member: Member, source: Source | undefined) => HTMLElement} Why no backup of the member is listed. */
function absenceNote(member, source) {
  const otherWay = [' Use ', el('kbd', '', 'raftctl backup -list'), '.'], failure = source?.failure;
  if (!responds(member)) return notice('plain', 'This browser cannot reach the member.', ...otherWay);
  if (!isReached(member)) return notice('plain', 'The member has not reported its state.', ...otherWay);
  if (member.status.backups === null)
    return notice('plain', 'Scheduled backups are disabled. To enable them, restart this member with ',
      el('kbd', '', '-backup-dir DIRECTORY'), '. It then writes a backup every hour, or as set by ',
      el('kbd', '', '-backup-every'), '.');
  if (failure) return notice('bad', failure.message, ...otherWay);
  if (!source?.listing) return el('p', 'soft', 'Loading…');
  if (source.listing.member !== member.name)
    return notice('plain', 'A load balancer sent the request to another member.', ...otherWay);
  return notice('plain', 'The member has no backups yet.');
}

/** @type {(member: Member | undefined, listing: Listing | undefined) => Child[]} */
const warnings = (member, listing) => [
  ...(member && isReached(member) && member.status.conditions || []).filter(({code}) => code.startsWith('backup_'))
    .map(({message}) => notice('warn', `Warning: ${message}.`)),
  listing?.incomplete && notice('warn', 'The member is behind the newest backups in its directory, and omits them.'),
  listing && listing.of_other_clusters > 0 &&
    el('p', 'soft', `Not listed: ${count(listing.of_other_clusters, 'backup')} from other clusters.`),
];

const restoreHelp = () => el('section', {class: 'card', 'aria-label': 'Restoring a backup'},
  el('h2', '', 'Restoring a backup'),
  ...[
    ['Check the downloaded file:', 'raftd verify FILE'],
    ['Restore the keys under one prefix, after a preview:', 'raftctl restore -prefix PREFIX FILE'],
    ['Or replace all keys in the cluster. This cannot be undone:', 'raftctl restore FILE'],
  ].flatMap(([task, command]) => [el('p', '', task), el('pre', 'value', command)]),
  el('p', 'soft', 'To rebuild a lost cluster with its users, see raftd-recovery(7).'));

/**
 * A listing occupies a worker for as long as the backup directory hangs. So it is not polled, but
 * requested when this summary of the member's status changes.
 * @param {import('./members.js').Reached} member
 */
const versionOf = ({reachedAt, status}) => JSON.stringify(
  [reachedAt, status.version, status.ready, status.backups?.count, {...status.backups?.newest, age_ms: 0},
    status.backups?.uploaded]);

/** @type {(body: HTMLElement, refresh: HTMLElement, signal: AbortSignal) => void} */
function followBackups(body, refresh, signal) {
  /** @type {Map<string, Source>} By member name, like `rowLimits`. */
  const sources = new Map();
  /** @type {Map<string, number>} */
  const rowLimits = new Map();

  /** @type {(name: string, backups: Backup[]) => HTMLElement} */
  function card(name, backups) {
    const member = members().find(m => m.name === name), source = sources.get(name);
    const limit = rowLimits.get(name) ?? FIRST_ROWS, error = downloadErrors.get(name);
    const rows = backups.filter((backup, i) => i < limit || downloads.has(backup.name));
    const total = `${count(backups.length, 'backup')}, ${size(backups.reduce((sum, file) => sum + file.size, 0))}`;
    return el('section', {class: 'card', 'aria-label': `Backups of ${name}`},
      el('h2', '', name, ' ', el('span', 'soft', !member && 'former member, ', backups.length > 0 && total)),
      el('div', '', error && notice('bad', error), ...warnings(member, source?.listing)),
      backups.length > 0 ? backupTable(rows, draw) : member && absenceNote(member, source),
      backups.length > limit && button('Show older backups', () => {
        rowLimits.set(name, limit + MORE_ROWS);
        draw();
      }));
  }

  function draw() {
    if (signal.aborted) return;
    const all = backupsIn(members().filter(isReached).flatMap(m => sources.get(m.name) ?? []));
    const names = new Set([...members().map(m => m.name), ...all.map(backup => backup.member)]);
    fill(body, el('p', 'soft', 'Backups contain all values and stored users, and are not encrypted.'),
      ...[...names].map(name => card(name, all.filter(backup => backup.member === name))), restoreHelp());
  }

  /** @param {import('./members.js').Reached} member */
  async function load(member) {
    const {name, reachedAt: url} = member, old = sources.get(name), version = versionOf(member);
    if (old?.isLoading || old?.version === version) return;
    sources.set(name, {...old, url, version, isLoading: true});
    const outcome = await askJson(url + 'backups', {signal})
      .then(listing => ({listing}), error => ({failure: asFailure(error)}));
    sources.set(name, {...outcome, url, version, isLoading: false});
    draw();
  }

  function update() {
    members().filter(isReached).forEach(load);
    draw();
  }

  refresh.onclick = () => {
    for (const source of sources.values()) source.version = '';
    downloadErrors.clear();
    update();
  };
  onMembers(update, signal);
}

/** @type {import('./route.js').Tab} */
export function backupsTab(root) {
  const body = el('div', {id: 'backups'}), refresh = el('button', {type: 'button'}, 'Refresh');
  root.append(el('div', 'row heading', el('h1', '', 'Backups'), el('span', 'spacer'), user.admin && refresh), body);
  return (_, signal) => {
    if (user.admin) followBackups(body, refresh, signal);
    else fill(body, el('div', 'card', emptyState('Permission denied', `${user.name} lacks the admin permission.`)));
  };
}
