// Choosing a story, and moving through its moments.
import {button, byId, el, fill, notice} from '../../console/dom.js';
import {withNames} from './narration.js';
import {goLive, moveTo, player, seek} from './player.js';
import {STORIES} from './stories.js';
import {StoryRun, repair, repairs} from './story_run.js';
import {lastStep, timeline} from './timeline.js';

/**
 * @typedef {import('./stories.js').Story} Story
 * @typedef {object} Reading
 * @property {Story} story
 * @property {StoryRun} run
 * @property {number} wanted The moment that the reader has asked for, which may not have happened yet.
 * @property {number} shown
 * @property {boolean} isComplete
 * @property {string} failure
 */

const PREPARATION = 'The story begins when @a, @b and @c are voters with the same log, no client is writing, and ' +
  'no other tab is running a story.';

/** @type {Reading | undefined} */
let reading;
let isPerforming = false;

export const isReading = () => reading !== undefined;

/** @param {Reading} r */
async function perform(r) {
  if (r !== reading) return;
  isPerforming = true;
  try {
    await r.story.perform(r.run);
    Object.assign(r, {isComplete: true});
  } catch (error) {
    Object.assign(r, {failure: /** @type {Error} */ (error).message});
    await repair();
  }
  isPerforming = false;
}

/** @param {Story} [story] Without a story, returns to the controls. */
function choose(story) {
  reading?.run.cancellation.abort();
  const r = story && {story, run: new StoryRun(), wanted: 0, shown: -1, isComplete: false, failure: ''};
  reading = r;
  goLive();
  if (!r) return;
  seek(timeline.now);
  // Only one story acts on the members at a time, in all tabs together.
  navigator.locks.request('story', () => perform(r));
}

/** @param {number} by 1 or -1. */
export function turnPage(by) {
  if (reading) reading.wanted = Math.max(0, reading.shown + by);
}

/** @param {Reading} r */
function showWanted(r) {
  if (r.isComplete) r.wanted = Math.min(r.wanted, r.run.moments.length - 1);
  const moment = r.run.moments[r.wanted];
  if (!moment || r.shown === r.wanted) return;
  if (moment.time < timeline.steps[0].time) {
    r.failure = 'This step is no longer in the recorded timeline.';
    return;
  }
  if (r.shown < 0) seek(moment.time);
  else moveTo(moment.time);
  r.shown = r.wanted;
}

const introduction = () => [
  el('h2', '', 'Raft keeps one log on several servers, even if some fail'),
  el('p', '', 'Each circle is a real raftd process on this machine, and the first log entries formed their cluster. ' +
    'Arcs are election timers, small dots are heartbeats, and colours are terms of office. While this page is open, ' +
    `every message is delayed by ${lastStep().scene.latency} ms so that you can see it.`),
  el('div', 'row', button('Start with an election', () => choose(STORIES[0]), 'primary'),
    el('span', 'soft', 'or click a member or a link to make it fail.')),
];

/** @param {Reading} r */
function forwardButton(r) {
  const following = STORIES[STORIES.indexOf(r.story) + 1];
  if (r.failure) return button('Try again', () => choose(r.story), 'primary');
  if (!r.isComplete || r.shown < r.run.moments.length - 1) return button('Next', () => turnPage(1), 'primary');
  return button(following ? `Next story: ${following.title}` : 'Explore yourself', () => choose(following), 'primary');
}

/** @param {Reading} r */
function page(r) {
  const moment = r.run.moments[r.shown], total = r.isComplete ? ` of ${r.run.moments.length}` : '';
  return [
    el('h2', '', moment?.title ?? 'Preparing three healthy members'),
    el('p', 'told', ...withNames(moment?.text ?? PREPARATION)),
    el('p', 'rule soft', moment && `${moment.rule.section} · `,
      moment && el('kbd', '', `${moment.rule.name}()`)),
    el('div', 'row', el('button', {type: 'button', disabled: r.shown < 1, onclick: () => turnPage(-1)}, 'Back'),
      forwardButton(r), el('span', 'spacer'), el('span', 'soft progress', !r.failure &&
        (r.shown === r.wanted ? `Step ${r.shown + 1}${total}` : 'Waiting for the members…'))),
    r.failure && notice('bad', r.failure),
  ];
}

/** @type {(source: string) => HTMLElement[]} Comments are reflowed, and a wrapped line keeps its indentation. */
const sourceLines = source => source.replace(/\n +\*(?!\/)/g, '').split('\n').map(line => el('div', '',
  el('span', '', line.slice(0, line.search(/\S|$/))),
  el('span', '', ...line.trim().split(/(\/\*.*?\*\/)/).map((part, i) => i % 2 ? el('i', '', part) : part))));

/** @type {(title: string, story?: Story) => HTMLElement} */
const tab = (title, story) =>
  el('button', {type: 'button', 'aria-pressed': String(reading?.story === story), onclick: () => choose(story)}, title);

export function drawStory() {
  if (reading) showWanted(reading);
  const moment = reading?.run.moments[reading.shown];
  fill(byId('stories'), tab('Explore'), ...STORIES.map((story, i) => tab(`${i + 1}. ${story.title}`, story)));
  fill(byId('story'), ...(reading ? page(reading) : introduction()));
  byId('story').classList.toggle('moving', player.mode === 'moving');
  byId('controls').hidden = isReading();
  byId('source').hidden = !moment;
  fill(byId('source'), el('h2', '', 'The code ', el('span', 'soft', `src/raft/${moment?.rule.file}`)),
    el('pre', 'value', ...sourceLines(moment?.source ?? '')),
    moment?.source.includes('MUTANT') &&
      el('p', 'soft', 'MUTANT() is always false here. Tests use it to break a rule deliberately.'));
}

timeline.changes.addEventListener('open', () => choose());
addEventListener('pagehide', () => {
  if (isPerforming) for (const line of repairs()) navigator.sendBeacon('command', line);
});
