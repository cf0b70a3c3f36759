// Draws the members in a ring, with their election timers, their links and the messages in transit.
import {byId, fill, svg} from '../../console/dom.js';
import {count} from '../../console/words.js';
import {entries} from './narration.js';
import {colourOf, isHeld, linksOf, memberOf, nameOf, termAt, voterCount} from './timeline.js';

/**
 * @typedef {import('./timeline.js').Scene} Scene
 * @typedef {import('./timeline.js').Member} Member
 * @typedef {import('./timeline.js').Flight} Flight
 * @typedef {{x: number, y: number}} Point
 */

/** In the units of the viewBox. Messages keep to the right of their link. */
const CENTRE_X = 260, TOP = 98, HEIGHT = 276, BODY = 38, TIMER = 46, LANE = 13, LETTER = 8.4;

/** @type {(scene: Scene, name: string) => Point} */
function placeOf({members}, name) {
  const n = members.length, angle = 2 * Math.PI * members.findIndex(m => m.name === name) / n;
  const radius = HEIGHT / (1 + (n % 2 ? Math.cos(Math.PI / n) : 1));
  return {x: CENTRE_X + 196 * Math.sin(angle), y: TOP + radius * (1 - Math.cos(angle))};
}

/** @type {(point: Point) => string} */
const at = ({x, y}) => `translate(${x.toFixed(1)} ${y.toFixed(1)})`;
/** @type {(kind: string, y: number, text: string) => SVGElement} */
const label = (kind, y, text) => svg('text', {class: kind, y}, new Text(text));
/** @type {(text: string) => SVGElement} */
const tooltip = text => svg('title', {}, new Text(text));

// ---- members and links ----

/** @type {(member: Member) => string} */
function roleOf({process, state}) {
  if (process !== 'running') return process;
  if (!state) return 'starting';
  if (state.role === 'follower' && !state.config.some(p => p.id === state.id && p.voter)) return 'learner';
  return state.role === 'precandidate' ? 'pre-candidate' : state.role;
}

/** @type {(scene: Scene, member: Member) => string} */
function detailOf(scene, {process, state}) {
  if (!state || process === 'stopped') return '';
  if (process === 'paused') return state.role === 'leader' ? 'was the leader' : '';
  const unit = state.role === 'candidate' ? 'vote' : 'pre-vote';
  if (state.votes) return `has ${state.votes} of ${count(voterCount(state), unit)}`;
  if (state.leader) return '';
  return state.vote ? `voted for ${nameOf(scene, state.vote)}` : 'no leader';
}

/** @type {(scene: Scene, member: Member, time: number) => SVGElement} */
function drawMember(scene, member, time) {
  const {name, process, state} = member, place = placeOf(scene, name), role = roleOf(member);
  const remaining = state && process === 'running' ? Math.max(0, state.due - time) / (2 * state.timeout) : 0;
  const [roleY, detailY] = place.y < TOP + HEIGHT / 2 - 1 ? [-64, -83] : [64, 83];
  return svg('g', {class: `server ${role} ${colourOf(state?.term ?? 0)}`, 'data-name': name, transform: at(place)},
    svg('circle', {class: 'track', r: TIMER}),
    svg('circle', {class: 'timer', r: TIMER, pathLength: 1, 'stroke-dasharray': `${remaining.toFixed(3)} 1`}),
    svg('circle', {class: 'body', r: BODY}), label('letter', -10, name),
    label('term', 16, state ? `term ${state.term}` : ''), label('role', roleY, role),
    label('detail', detailY, detailOf(scene, member)));
}

/** @type {(scene: Scene, link: string) => SVGElement} */
function drawLink(scene, link) {
  const [p, q] = link.split(' ').map(name => placeOf(scene, name)), ends = {x1: p.x, y1: p.y, x2: q.x, y2: q.y};
  return svg('g', {class: scene.cuts.includes(link) ? 'link cut' : 'link', 'data-link': link},
    svg('line', ends), svg('line', {class: 'target', ...ends}),
    svg('path', {d: 'M-9-9 9 9M9-9-9 9', transform: at({x: (p.x + q.x) / 2, y: (p.y + q.y) / 2})}));
}

// ---- messages ----

/** @type {(flight: Flight) => string} Empty for a heartbeat, and for a response that reports nothing new. */
function captionOf({message: m, origin}) {
  const receiver = origin.find(member => member.state?.id === m.to)?.state;
  if (m.type === 'vote') return m.pre ? 'pre-vote?' : 'vote?';
  if (m.type === 'voted') return m.ok ? 'yes' : 'no';
  if (m.type === 'append' && m.count > 0) return entries(m.index + 1, m.index + m.count);
  if (m.type === 'append') {
    return receiver && m.commit > receiver.commit && m.commit <= receiver.last ? `commit ${m.commit}` : '';
  }
  if (m.type.startsWith('read-index')) return m.type === 'read-index' ? 'read?' : 'read';
  if (m.type !== 'appended') return m.type;
  if (!m.ok) return 'rejected';
  return m.index > (receiver?.config.find(p => p.id === m.from)?.match ?? m.index) ? `stored ${m.index}` : '';
}

/** @type {(m: import('./timeline.js').Message) => string} In the terms of the paper. */
function fieldsOf(m) {
  if (m.type === 'vote') {
    return `${m.pre ? 'PreVote' : 'RequestVote'}: term ${m.term}, lastLogIndex ${m.index}, lastLogTerm ${m.logTerm}`;
  }
  if (m.type === 'voted') return `Response: term ${m.term}, voteGranted ${m.ok}`;
  if (m.type === 'appended') return `Response: term ${m.term}, success ${m.ok}, index ${m.index}`;
  if (m.type !== 'append') return `${m.type}: term ${m.term}`;
  return `AppendEntries: term ${m.term}, prevLogIndex ${m.index}, prevLogTerm ${m.logTerm}, ` +
    `entries ${m.count}, leaderCommit ${m.commit}`;
}

/** @type {(flight: Flight) => number} The term of its last entry, or else of the message. */
function termOf({message: m, origin}) {
  const sender = origin.find(member => member.state?.id === m.from)?.state;
  return sender && m.count > 0 ? termAt(sender, m.index + m.count) : m.term;
}

/** @type {(scene: Scene, flight: Flight, time: number) => SVGElement[]} A lost message fades where it stops. */
function drawFlight(scene, flight, time) {
  const progress = (time - flight.sent) / scene.latency, end = flight.isLost ? 0.3 : 1;
  const opacity = isHeld(scene, flight) ? 1 : Math.min(1, 1 + end - progress);
  if (opacity <= 0 || !memberOf(scene, flight.from) || !memberOf(scene, flight.to)) return [];
  const p = placeOf(scene, flight.from), q = placeOf(scene, flight.to), length = Math.hypot(q.x - p.x, q.y - p.y);
  const dx = (q.x - p.x) / length, dy = (q.y - p.y) / length, margin = TIMER + 24;
  const distance = margin + Math.min(progress, end) * (length - 2 * margin);
  const place = {x: p.x + dx * distance - dy * LANE, y: p.y + dy * distance + dx * LANE};
  const caption = captionOf(flight), height = caption ? 24 : 12, width = caption ? 16 + LETTER * caption.length : 12;
  const {ok} = flight.message, colour = ok === false ? 'bad' : colourOf(termOf(flight));
  const tip = Math.min(width / 2 / Math.abs(dx), height / 2 / Math.abs(dy)) + 1;
  return [svg('g', {class: `message ${ok === undefined ? 'request' : 'response'} ${colour}`, transform: at(place),
    opacity: opacity.toFixed(2)}, tooltip(fieldsOf(flight.message)),
  svg('path', {d: `M${tip} -6l11 6-11 6 3-6z`, transform: `rotate(${Math.atan2(dy, dx) * 180 / Math.PI})`}),
  svg('rect', {x: -width / 2, y: -height / 2, width, height, rx: 6}), label('caption', 0, caption))];
}

/** @type {(scene: Scene, time: number) => void} */
export function drawRing(scene, time) {
  const captionedLast = [...scene.flights].sort((a, b) => captionOf(a).length - captionOf(b).length);
  fill(byId('ring'), svg('g', {}, ...linksOf(scene).map(link => drawLink(scene, link))),
    svg('g', {}, ...scene.members.map(member => drawMember(scene, member, time))),
    svg('g', {}, ...captionedLast.flatMap(flight => drawFlight(scene, flight, time))));
}
