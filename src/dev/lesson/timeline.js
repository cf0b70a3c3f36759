// The steps that raftd dev streams, in causal order, each with the scene that results from it.
// Scenes are never modified, so showing the past only means choosing an earlier step.

/**
 * @typedef {{id: number, voter: boolean, match?: number, next?: number}} Peer
 *
 * @typedef {object} State The Raft core of one member (../raft_json.c). Times are in milliseconds.
 * @property {number} id
 * @property {'follower' | 'precandidate' | 'candidate' | 'leader'} role
 * @property {number} term
 * @property {number} leader
 * @property {number} vote
 * @property {number} votes
 * @property {number} timeout The shortest election timeout.
 * @property {number} due When the election timer expires; 0 if it does not run.
 * @property {number} last
 * @property {number} commit
 * @property {number[]} terms The terms of the last entries.
 * @property {Peer[]} config
 *
 * @typedef {object} Message It has only the fields that its type uses.
 * @property {string} type
 * @property {number} from
 * @property {number} to
 * @property {number} term
 * @property {number} index
 * @property {number} logTerm The term of the entry at `index`.
 * @property {number} count
 * @property {number} commit
 * @property {boolean} pre
 * @property {boolean} ok
 *
 * @typedef {{name: string, process: 'running' | 'paused' | 'stopped', state?: State}} Member
 * @typedef {{message: Message, from: string, to: string, sent: number, expires: number, isLost: boolean,
 *   origin: Member[]}} Flight A message in transit. `origin` has the members when it was sent.
 * @typedef {{members: Member[], cuts: string[], latency: number, port: number, flights: Flight[]}} Scene
 *
 * @typedef {object} Step An input of one member's core, or an action on a process or a link.
 * @property {number} time No two steps have the same time.
 * @property {string} verb
 * @property {string} member
 * @property {Scene} scene
 * @property {string} [peer] The other end of a link.
 * @property {number} [input] Its number in the output of raftd replay -trace.
 *
 * @typedef {Step & {before: State, state: State, events: Record<string, number>, message?: Message,
 *   entry?: string}} Input
 */

const STEPS_MAX = 30000, STEPS_TRIMMED = 1000, FLIGHTS_MAX = 60, RETRY_MS = 1000;
/** Separates steps that share a millisecond. */
const INSTANT_MS = 1 / 1024;

export const timeline = {
  /** @type {Step[]} */
  steps: [],
  /** @type {Map<string, string>} By "INDEX TERM": the no-ops and configurations that these steps have appended. */
  entryTypes: new Map(),
  /** All steps up to this time have arrived. */
  now: 0,
  /** Why the stream has ended; empty while it is connected. */
  failure: '',
  /** Dispatches "step" after each new step, and "open" when the timeline starts again. */
  changes: new EventTarget(),
};

// ---- questions ----

/** @param {Step} step @returns {step is Input} */
export const isInput = step => step.input !== undefined;

export const lastStep = () => timeline.steps[timeline.steps.length - 1];

/** @type {(items: {time: number}[], time: number) => number} The last item until that time, or -1. */
export function indexAt(items, time) {
  let low = -1, high = items.length - 1;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (items[middle].time <= time) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** @type {(time: number) => Step} */
export const stepAt = time => timeline.steps[Math.max(0, indexAt(timeline.steps, time))];

/** @type {(scene: Scene, name: string) => Member | undefined} */
export const memberOf = (scene, name) => scene.members.find(m => m.name === name);

/** @type {(scene: Scene, id: number) => string} */
export const nameOf = (scene, id) => scene.members.find(m => m.state?.id === id)?.name ?? 'another server';

/** @type {(one: string, other: string) => string} */
export const linkOf = (one, other) => [one, other].sort().join(' ');

/** @type {(scene: Scene) => string[]} */
export const linksOf = ({members}) => members.flatMap((m, i) => members.slice(i + 1).map(n => linkOf(m.name, n.name)));

/** @type {(state: State, index: number) => number} 0 if the entry is absent or compacted. */
export const termAt = (state, index) => state.terms[state.terms.length - 1 - (state.last - index)] ?? 0;

/** @type {(term: number) => string} The CSS class with the colour of a term. */
export const colourOf = term => term > 0 ? `term-${term % 6}` : 'plain';

/** @type {(state: State) => number} */
export const voterCount = state => state.config.filter(peer => peer.voter).length;

/** @type {(state: State) => number} */
export const majorityOf = state => Math.floor(voterCount(state) / 2) + 1;

/** @type {(scene: Scene) => Required<Member> | undefined} Of two leaders, the one with the higher term. */
export function leaderOf(scene) {
  const leaders = scene.members.filter(m => m.process === 'running' && m.state?.role === 'leader');
  return /** @type {Required<Member>[]} */ (leaders).sort((a, b) => b.state.term - a.state.term)[0];
}

/** @type {(scene: Scene, flight: Flight) => boolean} Whether it waits in the socket of a paused member. */
export const isHeld = (scene, flight) => !flight.isLost && memberOf(scene, flight.to)?.process === 'paused';

// ---- new steps ----

/** @type {(step: Input, scene: Scene, flights: Flight[]) => Flight[]} */
function flightsAfterInput({verb, message, member: from, time}, scene, flights) {
  if (!message) return flights;
  if (verb === 'receive') {
    const arrived = flights.find(f => f.to === from && JSON.stringify(f.message) === JSON.stringify(message));
    return flights.filter(f => f !== arrived);
  }
  const to = nameOf(scene, message.to), isLost = scene.cuts.includes(linkOf(from, to));
  const flight = {message, from, to, sent: time, expires: time + 2 * scene.latency, isLost, origin: scene.members};
  return [...flights, flight].slice(-FLIGHTS_MAX);
}

/** @type {(step: Step, flight: Flight) => Flight} */
function flightAfterAction({verb, member, time, scene}, flight) {
  const isOnLink = time < flight.sent + scene.latency;
  if (isOnLink && scene.cuts.includes(linkOf(flight.from, flight.to))) return {...flight, isLost: true};
  if (verb === 'resume' && flight.to === member) return {...flight, expires: time + 2 * scene.latency};
  return flight;
}

/** @type {(step: Step, previous: Step) => void} Adds what the stream leaves out. */
function complete(step, {scene, time}) {
  const flights = scene.flights.filter(f => f.expires > step.time || isHeld(scene, f));
  step.time = Math.max(step.time, time + INSTANT_MS);
  if (isInput(step)) {
    const members = scene.members.map(m => m.name === step.member ? {...m, state: step.state} : m);
    step.before = /** @type {State} */ (memberOf(scene, step.member)?.state);
    if (step.entry && step.entry !== 'command') {
      timeline.entryTypes.set(`${step.state.last} ${step.state.term}`, step.entry);
    }
    step.scene = {...scene, members, flights: flightsAfterInput(step, scene, flights)};
  } else {
    step.scene.flights = flights.map(f => flightAfterAction(step, f));
  }
}

/** @param {Step} step A line without a verb only reports the time. */
function add(step) {
  if (step.verb === 'open') {
    step.scene.flights = [];
    Object.assign(timeline, {steps: [step], entryTypes: new Map(), now: step.time, failure: ''});
    timeline.changes.dispatchEvent(new Event('open'));
  } else if (step.verb) {
    complete(step, lastStep());
    if (timeline.steps.push(step) > STEPS_MAX) timeline.steps.splice(0, STEPS_TRIMMED);
    timeline.changes.dispatchEvent(new Event('step'));
  }
  timeline.now = Math.max(timeline.now, step.time);
}

// ---- the server ----

const UNREACHABLE = 'raftd dev is not responding. Start it again, and this page will reconnect.';

/** @returns {Promise<string>} Why the stream has ended. */
async function readSteps() {
  const visit = new AbortController();
  // A page in the back/forward cache would otherwise keep the links slow.
  window.onpagehide = () => visit.abort();
  const response = await fetch('steps', {signal: visit.signal}).catch(() => null);
  if (!response?.body) return UNREACHABLE;
  if (!response.ok) return `Cannot connect: ${await response.text()}`;
  const reader = response.body.pipeThrough(new window.TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const piece = await reader.read().catch(() => null);
    if (!piece || piece.done) return UNREACHABLE;
    const lines = (rest + piece.value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) add(JSON.parse(line));
  }
}

export async function followSteps() {
  for (;;) {
    timeline.failure = await readSteps();
    await new Promise(resolve => setTimeout(resolve, RETRY_MS));
  }
}

/** @type {(line: string) => Promise<{ok: boolean, text: string}>} Runs a command of the raftd dev prompt. */
export const command = line => fetch('command', {method: 'POST', body: line})
  .then(async response => ({ok: response.ok, text: (await response.text()).trim()}))
  .catch(() => ({ok: false, text: UNREACHABLE}));
