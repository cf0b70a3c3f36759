// Draws the end of each member's log, coloured by term, and what the leader knows about it.
import {byId, el, fill} from '../../console/dom.js';
import {colourOf, leaderOf, termAt, timeline} from './timeline.js';

/**
 * @typedef {import('./timeline.js').State} State
 * @typedef {import('./timeline.js').Peer} Peer
 */

/** The table scrolls by several columns at a time, so that most new entries do not move it. */
const COLUMNS = 12, SCROLL = 4;

/** @type {(state: State | undefined, index: number) => HTMLElement} */
function cell(state, index) {
  if (!state || index > state.last) return el('i', 'cell');
  const term = termAt(state, index), kind = index <= state.commit ? 'committed' : 'uncommitted';
  const type = timeline.entryTypes.get(`${index} ${term}`) ?? '';
  const title = `Entry ${index}: ${term ? `term ${term}, ${kind} ${type}` : 'compacted'}`;
  return el('i', {class: `cell ${kind} ${type} ${colourOf(term)}`, title}, term ? String(term) : '·');
}

/** @type {(peer: Peer | undefined, index: number) => string} */
function pointer(peer, index) {
  if (peer?.match === index) return '●';
  return peer?.next === index ? '▲' : '';
}

/** @param {import('./timeline.js').Scene} scene */
export function drawLogs(scene) {
  const next = 1 + Math.max(...scene.members.map(m => m.state?.last ?? 0));
  const first = 1 + Math.max(0, Math.ceil((next - COLUMNS) / SCROLL) * SCROLL);
  const indexes = Array.from({length: COLUMNS}, (_, i) => first + i), peers = leaderOf(scene)?.state.config;
  fill(byId('log-table'),
    el('div', 'log-row indexes', el('span'),
      ...indexes.map(index => el('span', '', index < 1000 ? String(index) : '…' + String(index).slice(-2))),
      el('span', '', 'commit')),
    ...scene.members.map(({name, process, state}) => el('div', {class: `log-row ${process}`, 'data-name': name},
      el('b', '', name),
      ...indexes.map(index => el('span', '', cell(state, index),
        el('small', '', pointer(peers?.find(p => p.id === state?.id), index)))),
      el('b', 'commit', state && String(state.commit)))));
}
