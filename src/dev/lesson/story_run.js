// One performance of a story. The members cannot wait for the reader, so the story runs at their
// pace and notes its moments. The reader then moves the display from one moment to the next.
import {sourceOf} from './rules.js';
import {command, indexAt, isInput, lastStep, leaderOf, timeline} from './timeline.js';

/**
 * @typedef {import('./timeline.js').Step} Step
 * @typedef {import('./timeline.js').Input} Input
 * @typedef {import('./timeline.js').Scene} Scene
 * @typedef {import('./rules.js').Rule} Rule
 * @typedef {{time: number, title: string, text: string, rule: Rule, source: string}} Moment
 */

/** The time to wait for a step: 20 election timeouts, which allows for several split votes. */
const PATIENCE_LATENCIES = 160, PATIENCE_MIN_MS = 20000;

const UNSETTLED = 'The members have not reached the same log. Stop any client that is writing, and check with ' +
  'raftctl status that a, b and c are healthy voters; or start raftd dev with a new -dir.';

/** @type {(scene: Scene) => boolean} Whether all members are voters, follow one leader, and have its log. */
function isSettled(scene) {
  const leader = leaderOf(scene)?.state;
  if (!leader || leader.terms[leader.terms.length - 1] !== leader.term) return false;
  return scene.members.every(({state}) => state?.leader === leader.id && state.commit === leader.last &&
    leader.config.some(p => p.id === state.id && p.voter && (p.match ?? leader.last) === leader.last));
}

/** The commands that restore all links and make all members run. */
export function repairs() {
  const {cuts, members} = lastStep().scene, idle = members.filter(m => m.process !== 'running');
  return [...cuts.map(link => `restore ${link}`),
    ...idle.map(m => `${m.process === 'paused' ? 'resume' : 'start'} ${m.name}`)];
}

export async function repair() {
  for (const line of repairs()) await command(line);
}

export class StoryRun {
  constructor() {
    /** @type {Moment[]} */
    this.moments = [];
    this.cancellation = new AbortController();
    /** Searches begin after this time. */
    this.cursor = 0;
  }

  /**
   * Waits until `find` has a result, and returns it.
   * @template T
   * @param {() => T | false | undefined} find
   * @param {string} failure
   * @returns {Promise<T>}
   */
  until(find, failure = 'The members did not do what this story expects. Has something else disturbed them?') {
    const waiting = new AbortController(), {signal} = waiting;
    return new Promise((resolve, reject) => {
      const check = () => {
        const found = find();
        if (this.cancellation.signal.aborted) reject(new Error('The story was cancelled.'));
        else if (found) resolve(found);
      };
      setTimeout(() => reject(new Error(failure)),
        Math.max(PATIENCE_MIN_MS, PATIENCE_LATENCIES * lastStep().scene.latency));
      timeline.changes.addEventListener('step', check, {signal});
      this.cancellation.signal.addEventListener('abort', check, {signal});
      check();
    }).finally(() => waiting.abort());
  }

  /** @param {(step: Input) => unknown} test */
  inputs(test) {
    return timeline.steps.slice(indexAt(timeline.steps, this.cursor) + 1).filter(isInput).filter(test);
  }

  /** @param {(step: Input) => unknown} test Selects the first such input after the last moment. */
  next(test) {
    return this.until(() => this.inputs(test)[0]);
  }

  /**
   * The last such input between the last moment and `end`.
   * @param {Step} end
   * @param {(step: Input) => unknown} test
   */
  lastBefore(end, test) {
    return this.until(() => this.inputs(step => step.time <= end.time && test(step)).pop());
  }

  /** @param {string} line A command that must succeed. */
  async command(line) {
    const {ok, text} = await command(line);
    if (!ok) throw new Error(text);
  }

  /**
   * Runs a command on a process or link, and returns its step.
   * @param {string} line
   * @param {string} verb
   */
  async act(line, verb) {
    const since = lastStep().time;
    await this.command(line);
    return this.until(() => timeline.steps.slice(indexAt(timeline.steps, since) + 1).find(s => s.verb === verb));
  }

  /** Returns the cluster to three healthy members, so that every story has the same start. */
  async settle() {
    await repair();
    for (const {name} of lastStep().scene.members.slice(3)) {
      await this.until(() => leaderOf(lastStep().scene), UNSETTLED);
      await this.act(`remove ${name}`, 'remove');
    }
    const start = await this.until(() => isSettled(lastStep().scene) && lastStep(), UNSETTLED);
    const {name: leader, state} = /** @type {Required<import('./timeline.js').Member>} */ (leaderOf(start.scene));
    if (state.config.length !== 3) throw new Error('The cluster has members that raftd dev did not start.');
    this.cursor = start.time;
    return {start, leader, state, followers: start.scene.members.map(m => m.name).filter(name => name !== leader)};
  }

  /**
   * Notes a moment. A message that the step sends is shown on its way.
   * @param {Step} step
   * @param {Rule} rule
   * @param {string} title
   * @param {string} text
   */
  async tell(step, rule, title, text) {
    const time = step.time + (step.verb === 'sending' ? 0.4 * step.scene.latency : 0);
    await this.until(() => timeline.now >= time || lastStep().time >= time);
    this.moments.push({time, title, text, rule, source: await sourceOf(rule)});
    this.cursor = step.time;
  }
}
