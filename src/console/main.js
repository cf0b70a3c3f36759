// The frame of the console: the header and the tab that the address names.
import {activityTab} from './activity_tab.js';
import {backupsTab} from './backups_tab.js';
import {shown} from './bytes.js';
import {clusterTab} from './cluster_tab.js';
import {suspendDialogs} from './dialog.js';
import {button, byId, el, fill, notice} from './dom.js';
import {eventsTab} from './events_tab.js';
import {problems, verdict} from './health.js';
import {historyTab} from './history_tab.js';
import {keysTab} from './keys_tab.js';
import {cluster, followMembers, isReached, members, onMembers, refusal} from './members.js';
import {currentRoute, link} from './route.js';
import {token, user} from './session.js';
import {followUser, signIn, signOut} from './sign_in.js';
import {sizesTab} from './sizes_tab.js';
import {usersTab} from './users_tab.js';
import {list} from './words.js';

/** @type {{name: string, title: string, make: import('./route.js').Tab}[]} */
const TABS = [
  {name: 'cluster', title: 'Cluster', make: clusterTab},
  {name: 'keys', title: 'Keys', make: keysTab},
  {name: 'history', title: 'History', make: historyTab},
  {name: 'activity', title: 'Activity', make: activityTab},
  {name: 'users', title: 'Users', make: usersTab},
  {name: 'backups', title: 'Backups', make: backupsTab},
  {name: 'sizes', title: 'Sizes', make: sizesTab},
  {name: 'raft', title: 'Events', make: eventsTab},
];

const main = byId('main');
const signingOut = new AbortController();

function homeBanner() {
  const other = members().find(isReached);
  return cluster.homeFailure && other && notice('warn',
    'The member that served this page is not responding, so writes, Activity and Users are unavailable. ',
    el('a', {href: `${other.reachedAt}ui${location.hash}`}, `Continue on ${other.name}`), '.');
}

function refusalBanner() {
  const refused = refusal();
  return refused && notice('warn', `${list(refused.names)} rejected the console's requests. ${refused.message}`);
}

function drawHeader() {
  const {tone, title, detail} = verdict(), [gravest] = problems();
  const isTold = main.dataset.tab === 'cluster';
  fill(byId('state'), el('a', {class: `state ${tone}`, href: link('cluster')}, el('span', '', title)));
  fill(byId('user'), user.name && el('bdi', '', user.name),
    token && button('Sign out', () => signingOut.abort(), 'quiet'));
  fill(byId('banner'), homeBanner(), refusalBanner(), tone === 'bad' && !isTold &&
    notice('bad', el('b', '', `${title}. `), gravest?.tone === 'bad' && `${gravest.title}. `, detail));
}

/** @param {AbortSignal} session */
function followAddress(session) {
  /** @type {import('./route.js').View} */
  let view;
  let visit = new AbortController();

  function show() {
    const {tab: name, parameters} = currentRoute(), tab = TABS.find(t => t.name === name) ?? TABS[0];
    const subject = parameters.key ?? parameters.prefix;
    visit.abort();
    visit = new AbortController();
    if (main.dataset.tab !== tab.name) {
      main.dataset.tab = tab.name;
      main.replaceChildren();
      view = tab.make(main);
    }
    document.title = [subject && shown(subject), tab.title, 'raftd'].filter(Boolean).join(' · ');
    fill(byId('tabs'), ...TABS.map(t => el('a', {href: link(t.name), 'aria-current': t === tab && 'page'}, t.title)));
    drawHeader();
    view(parameters, visit.signal);
  }

  // No element of the old tab remains, so neither does a value that the user may no longer read.
  function rebuild() {
    delete main.dataset.tab;
    show();
  }

  followUser(rebuild, session);
  addEventListener('hashchange', show, {signal: session});
  session.addEventListener('abort', () => visit.abort());
  show();
}

/** @param {KeyboardEvent} event */
function focusSearch(event) {
  const isTyping = event.target instanceof Element && event.target.closest('input, textarea, select, dialog');
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  document.getElementById('search')?.focus();
}

/** Ends when the user signs out, or the cluster has ceased to accept the user. */
async function runSession() {
  const session = new AbortController(), signal = AbortSignal.any([session.signal, signingOut.signal]);
  const ended = new Promise(resolve => signal.addEventListener('abort', resolve));
  await followMembers(signal);
  followAddress(signal);
  onMembers(drawHeader, signal);
  onMembers(() => cluster.rejection && session.abort(), signal);
  await ended;
}

async function run() {
  addEventListener('keydown', focusSearch);
  while (!signingOut.signal.aborted) {
    const formerUser = user.name, resumeDialogs = suspendDialogs();
    await signIn(main, cluster.rejection);
    resumeDialogs(user.name === formerUser);
    await runSession();
    delete main.dataset.tab;
    for (const id of ['tabs', 'state', 'user', 'banner']) fill(byId(id));
  }
  await signOut(main);
}

run();
