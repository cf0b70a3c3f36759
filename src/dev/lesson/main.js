// The lesson of raftd dev: draws the scene at the player's time, once per frame.
import {byId, fill, notice} from '../../console/dom.js';
import {drawControls} from './controls.js';
import {drawLogs} from './logs.js';
import {advance, drawPlayer, player, stepBack, stepForward, togglePlaying} from './player.js';
import {drawRing} from './ring.js';
import {drawStory, isReading, turnPage} from './story_panel.js';
import {followSteps, stepAt, timeline} from './timeline.js';

/** Only the ring needs every frame. */
const PANELS_MS = 100;

/** @type {{frame: number, panels: number, time: number, scene?: import('./timeline.js').Scene}} */
const drawn = {frame: 0, panels: 0, time: 0};

/** @param {number} frame */
function draw(frame) {
  requestAnimationFrame(draw);
  fill(byId('banner'), timeline.failure && notice('bad', timeline.failure));
  if (timeline.steps.length === 0) return;
  advance(frame - drawn.frame);
  const {time} = player, {scene} = stepAt(time), isNewScene = scene !== drawn.scene;
  if (isNewScene || time !== drawn.time) drawRing(scene, time);
  if (isNewScene) drawLogs(scene);
  Object.assign(drawn, {frame, time, scene});
  if (!isNewScene && frame < drawn.panels + PANELS_MS) return;
  drawStory();
  drawPlayer();
  drawControls();
  drawn.panels = frame;
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  /** @type {Record<string, () => unknown>} */
  const actions = isReading() ? {ArrowLeft: () => turnPage(-1), ArrowRight: () => turnPage(1)} :
    {ArrowLeft: stepBack, ArrowRight: stepForward};
  if (!(event.target instanceof HTMLButtonElement)) actions[' '] = togglePlaying;
  if (!actions[event.key] || event.altKey || event.ctrlKey || event.metaKey || timeline.steps.length === 0) return;
  event.preventDefault();
  actions[event.key]();
}

addEventListener('keydown', onKey);
addEventListener('click', () => Object.assign(drawn, {panels: 0}));
followSteps();
requestAnimationFrame(draw);
