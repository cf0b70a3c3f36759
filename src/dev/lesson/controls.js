// The buttons that act on the members. They always reflect the present, whatever time is displayed.
import {byId, el, fill, notice} from '../../console/dom.js';
import {playFromNow} from './player.js';
import {command, lastStep, leaderOf, linksOf, memberOf} from './timeline.js';

/** A browser has six connections to a server, and a write without a majority holds one for seconds. */
const WRITES_MAX = 3;
const OPTIONAL_MEMBERS = ['d', 'e'];

let pendingWrites = 0, result = {ok: true, text: ''};

/** @param {string} line */
function run(line) {
  const writes = Number(line.startsWith('write'));
  result = {ok: true, text: ''};
  playFromNow();
  pendingWrites += writes;
  command(line).then(response => {
    result = response;
    pendingWrites -= writes;
  });
}

/** @type {(label: string, line: string, options?: {disabled?: boolean, class?: string}) => HTMLElement} */
const commandButton = (label, line, options) =>
  el('button', {type: 'button', title: line, onclick: () => run(line), ...options}, label);

/** @type {(member: import('./timeline.js').Member) => HTMLElement} */
function memberRow({name, process, state}) {
  const isStopped = process === 'stopped';
  return el('div', {class: 'row', role: 'group', 'aria-label': name}, el('b', '', name),
    isStopped ? commandButton('Start', `start ${name}`) : commandButton('Kill', `kill ${name}`, {class: 'risky'}),
    process === 'paused' ? commandButton('Resume', `resume ${name}`) :
      commandButton('Pause', `pause ${name}`, {disabled: isStopped}),
    OPTIONAL_MEMBERS.includes(name) && commandButton('Remove', `remove ${name}`),
    process === 'running' && state?.role === 'leader' && el('span', 'badge accent', 'leader'));
}

/** @type {(link: string, isCut: boolean) => HTMLElement} */
function linkButton(link, isCut) {
  const ends = link.replace(' ', '–');
  if (isCut) return commandButton(`Restore ${ends}`, `restore ${link}`, {class: 'risky'});
  return commandButton(`Cut ${ends}`, `cut ${link}`);
}

export function drawControls() {
  const {scene} = lastStep(), absent = OPTIONAL_MEMBERS.find(name => !memberOf(scene, name));
  const contact = leaderOf(scene) ?? scene.members.find(m => m.process === 'running');
  fill(byId('controls'),
    el('div', 'row',
      commandButton('Write a key', `write ${contact?.name ?? 'a'}`,
        {class: 'primary', disabled: !contact || pendingWrites >= WRITES_MAX}),
      commandButton('Add a member', `add ${absent ?? 'e'}`, {disabled: !absent}), el('span', 'spacer'),
      contact && el('a', {target: '_blank',
        href: `http://localhost:${scene.port + 'abcde'.indexOf(contact.name)}/ui#/keys`}, 'Browse the keys')),
    el('div', 'switches', el('div', 'stack', ...scene.members.map(memberRow)),
      el('div', 'row links', ...linksOf(scene).map(link => linkButton(link, scene.cuts.includes(link))))),
    el('div', {role: 'status'}, result.text && notice(result.ok ? 'good' : 'bad', result.text)));
}

// A click in the ring is a shortcut for a button.
byId('ring').onclick = event => {
  const part = /** @type {Element} */ (event.target).closest('g');
  if (!part || byId('controls').hidden) return;
  const {name, link} = part.dataset, {scene} = lastStep();
  if (link) run(`${scene.cuts.includes(link) ? 'restore' : 'cut'} ${link}`);
  if (name) run(`${memberOf(scene, name)?.process === 'stopped' ? 'start' : 'kill'} ${name}`);
};
