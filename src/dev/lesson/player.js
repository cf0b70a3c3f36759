// The displayed time, and its controls. They affect only the display: the members keep running.
import {byId, choice, el, fill} from '../../console/dom.js';
import {happenings, withNames} from './narration.js';
import {indexAt, timeline} from './timeline.js';

/** @type {Record<string, number>} */
const SPEEDS = {'1×': 1, '½×': 0.5, '¼×': 0.25, '⅒×': 0.1};
/** The live display stays this far behind, so that it does not stall between batches of steps. */
const BUFFER_MS = 100;
/** A story moves to its next step at this speed, or faster if that would take too long. */
const STORY_SPEED = 0.25, STORY_MOVE_MAX_MS = 3000;
const HAPPENINGS_SHOWN = 8, MARKS_SHOWN = 60;

export const player = {
  time: 0,
  /** @type {'live' | 'playing' | 'moving' | 'stopped'} It is moving while a story advances to `target`. */
  mode: 'live',
  speed: '1×',
  target: {time: 0, speed: 1},
};

const slider = /** @type {HTMLInputElement} */ (byId('position'));
let origin = 0;

/** @param {number} time */
export const seek = time => Object.assign(player, {time, mode: 'stopped'});

export const goLive = () => Object.assign(player, {time: timeline.now - BUFFER_MS, mode: 'live', speed: '1×'});

/** Continues from the present at the chosen speed. */
export const playFromNow = () => Object.assign(player, {time: timeline.now - BUFFER_MS, mode: 'playing'});

/** @param {number} time */
export function moveTo(time) {
  player.target = {time, speed: Math.max(STORY_SPEED, (time - player.time) / STORY_MOVE_MAX_MS)};
  player.mode = 'moving';
  if (time <= player.time || matchMedia('(prefers-reduced-motion: reduce)').matches) seek(time);
}

export const togglePlaying = () => Object.assign(player, {mode: player.mode === 'stopped' ? 'playing' : 'stopped'});

export function stepBack() {
  const i = indexAt(happenings, player.time);
  seek((happenings[happenings[i]?.time === player.time ? i - 1 : i] ?? timeline.steps[0]).time);
}

export const stepForward = () => seek(happenings[indexAt(happenings, player.time) + 1]?.time ?? timeline.now);

/** @param {number} elapsed The time since the last frame. */
export function advance(elapsed) {
  const oldestLive = timeline.now - 3 * BUFFER_MS;
  if (player.mode === 'moving') {
    player.time += elapsed * player.target.speed;
    if (player.time >= player.target.time) seek(player.target.time);
  } else if (player.mode !== 'stopped') {
    player.time += elapsed * SPEEDS[player.speed];
    if (player.mode === 'live') player.time = Math.max(player.time, oldestLive);
    player.mode = player.speed === '1×' && player.time >= oldestLive ? 'live' : 'playing';
  }
  player.time = Math.max(timeline.steps[0].time, Math.min(player.time, timeline.now));
}

/** @type {(label: string, key: string, onclick: () => unknown) => HTMLElement} */
const control = (label, key, onclick) => el('button', {type: 'button', title: key, onclick}, label);

function drawSlider() {
  const first = timeline.steps[0].time, span = Math.max(1, timeline.now - first);
  const marks = happenings.filter(h => h.tone !== 'plain').slice(-MARKS_SHOWN).map(h => {
    const mark = el('i', h.tone);
    mark.style.left = `${100 * (h.time - first) / span}%`;
    return mark;
  });
  byId('marks').replaceChildren(...marks);
  slider.max = String(span);
  slider.valueAsNumber = player.mode === 'live' ? span : player.time - first;
}

export function drawPlayer() {
  const isLive = player.mode === 'live', end = indexAt(happenings, player.time) + 1;
  const shown = happenings.slice(Math.max(0, end - HAPPENINGS_SHOWN), end).reverse();
  drawSlider();
  fill(byId('transport'), control('‹ Step', 'Previous event (←)', stepBack),
    control(player.mode === 'stopped' ? 'Play' : 'Stop', 'Stop or play the display (space)', togglePlaying),
    control('Step ›', 'Next event (→)', stepForward),
    choice('Speed', Object.keys(SPEEDS), player.speed, speed => Object.assign(player, {speed})), el('span', 'spacer'),
    el('span', 'soft', !isLive && `${Math.round((timeline.now - player.time) / 1000)} s ago`),
    el('button', {type: 'button', id: 'live', 'aria-pressed': String(isLive), onclick: goLive}, 'Live'));
  fill(byId('happenings'), ...shown.map(h => el('li', h.tone,
    el('button', {type: 'button', onclick: () => seek(h.time)},
      el('time', 'soft', `${((h.time - origin) / 1000).toFixed(2)} s`), el('span', '', ...withNames(h.text))))),
  shown.length === 0 && el('li', 'soft', 'No events yet. Heartbeats are not listed.'));
}

slider.oninput = () => timeline.steps.length > 0 && seek(timeline.steps[0].time + slider.valueAsNumber);
timeline.changes.addEventListener('open', () => {
  origin = timeline.now;
  goLive();
});
