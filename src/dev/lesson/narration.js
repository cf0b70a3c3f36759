// The steps that are worth a sentence. Heartbeats and routine disk writes are not.
import {el} from '../../console/dom.js';
import {count} from '../../console/words.js';
import {indexAt, isInput, lastStep, nameOf, timeline, voterCount} from './timeline.js';

/**
 * @typedef {import('./timeline.js').Step} Step
 * @typedef {import('./timeline.js').Input} Input
 * @typedef {{time: number, text: string, tone: import('../../console/dom.js').Tone}} Happening
 */

/** @type {Happening[]} The oldest is first. */
export const happenings = [];

/** @type {(text: string) => (Node | string)[]} Highlights each `@name`: the name "a" looks like an article. */
export const withNames = text =>
  text.split(/@([a-e]\b)?/).map((part, i) => i % 2 && part ? el('b', 'member-name', part) : part ?? '');

/** @type {(first: number, last: number) => string} */
export const entries = (first, last) => first === last ? `entry ${first}` : `entries ${first}–${last}`;

/** @type {(step: Step) => string | undefined} */
const describeAction = ({verb, member, peer}) => ({
  start: `@${member} starts.`,
  recover: `@${member} loads its term, vote and log from disk.`,
  exit: `@${member} has exited.`,
  pause: `@${member} is paused.`,
  resume: `@${member} resumes.`,
  remove: `@${member} has been removed.`,
  cut: `The link between @${member} and @${peer} is cut.`,
  restore: `The link between @${member} and @${peer} is restored.`,
  diverge: `An input of @${member} was lost, so its state cannot be shown until it restarts.`,
})[verb];

/** @type {(step: Input) => string} */
function describeRole({before, state, events, scene}) {
  if (events.noQuorum !== undefined) return 'has lost contact with the majority, and steps down';
  if (state.role === before.role && state.term === before.term && state.leader === before.leader) return '';
  if (state.role === 'leader') return `wins the election for term ${state.term}`;
  if (state.role === 'candidate') return `starts term ${state.term} and votes for itself`;
  if (state.role === 'precandidate') return 'times out and requests pre-votes';
  if (state.leader) return `follows @${nameOf(scene, state.leader)} in term ${state.term}`;
  return state.term > before.term ? `adopts term ${state.term}` : 'has no leader';
}

/** @type {(step: Input) => string} */
function describeSending({message: m, verb, scene}) {
  if (!m || verb !== 'sending') return '';
  const to = nameOf(scene, m.to);
  if (m.type === 'voted') return `${m.ok ? 'grants' : 'refuses'} @${to} its ${m.pre ? 'pre-vote' : 'vote'}`;
  if (m.type === 'append' && m.count > 0) return `sends ${entries(m.index + 1, m.index + m.count)} to @${to}`;
  return m.type === 'timeout-now' ? `transfers leadership to @${to}` : '';
}

/** @type {(step: Input) => string} */
function describeLog({before, state, events, entry, message, scene}) {
  if (entry) return `appends entry ${state.last} (${entry})`;
  if (events.installed) return `installs a snapshot at index ${events.installed}`;
  if (events.truncated) return `deletes its conflicting ${entries(events.truncated, before.last)}`;
  if (events.missing) return `rejects an append: it lacks the leader's entry ${events.missing}`;
  if (events.probe !== undefined && message) {
    return `lowers nextIndex for @${nameOf(scene, message.from)} to ${events.probe + 1}`;
  }
  return state.last > before.last ? `appends ${entries(before.last + 1, state.last)}` : '';
}

/** @type {(step: Input) => string} */
function describeCommit({before, state}) {
  if (state.commit <= before.commit) return '';
  if (state.role === 'leader') return `commits ${entries(before.commit + 1, state.commit)}`;
  return `raises its commit index to ${state.commit}`;
}

/** @type {(step: Input) => string} */
const describeVoters = ({before, state}) => voterCount(state) === voterCount(before) ? '' :
  `has a configuration with ${count(voterCount(state), 'voter')}`;

/** @type {(step: Step) => Happening} */
function describe(step) {
  if (!isInput(step)) return {time: step.time, text: describeAction(step) ?? '', tone: 'warn'};
  const text = [describeRole, describeSending, describeLog, describeCommit, describeVoters]
    .map(part => part(step)).filter(Boolean).map((part, i) => `${i ? 'It' : '@' + step.member} ${part}.`).join(' ');
  const hasWon = step.state.role === 'leader' && step.before.role !== 'leader';
  return {time: step.time, text, tone: hasWon ? 'good' : 'plain'};
}

timeline.changes.addEventListener('open', () => happenings.splice(0));
timeline.changes.addEventListener('step', () => {
  const happening = describe(lastStep());
  if (happening.text) happenings.push(happening);
  happenings.splice(0, indexAt(happenings, timeline.steps[0].time) + 1);
});
