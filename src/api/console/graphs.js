// The small graphs of the tab Cluster.
import {el, svg} from './dom.js';
import {KEPT_MS, UNSEEN_SAMPLE_MS, samples} from './samples.js';
import {count, duration, number, size} from './words.js';

/**
 * @typedef {import('./samples.js').Sample} Sample
 * @typedef {{title: string, help: string, figure: keyof Sample, format: (n: number) => string, none?: string}} Graph
 */

const WIDTH = 300, HEIGHT = 60, HEADROOM = 1.15;
const LEAST_SPAN_MS = 30000, GAP_MS = 1.5 * UNSEEN_SAMPLE_MS;

/** @param {number} n */
const perSecond = n => `${number(Math.round(n * 10) / 10)} /s`;

/** @type {Graph[]} */
const GRAPHS = [
  {title: 'Writes', help: 'entries committed', figure: 'entriesPerSecond', format: perSecond},
  {title: 'Reads', help: 'requests', figure: 'readsPerSecond', format: perSecond},
  {title: 'Write latency', help: 'mean', figure: 'writeMs', format: duration, none: 'no writes'},
  {title: 'Disk latency', help: 'mean log sync', figure: 'flushMs', format: duration, none: 'no writes'},
  {title: 'Size', help: 'excluding history', figure: 'storeBytes', format: size},
  {title: 'Lag', help: 'slowest live member', figure: 'lag', format: n => count(n, 'entry', 'entries')},
];

/** The time from the left edge to the right one. */
export const spanMs = () => Math.min(KEPT_MS, Math.max(LEAST_SPAN_MS, Date.now() - (samples[0]?.time ?? Infinity)));

/** @type {(known: Sample[]) => Sample[][]} Split where the figure was not measured. */
function runsOf(known) {
  /** @type {Sample[][]} */
  const runs = [];
  known.forEach((sample, i) => {
    if (i === 0 || sample.time - known[i - 1].time > GAP_MS) runs.push([]);
    runs[runs.length - 1].push(sample);
  });
  return runs;
}

/** @type {(graph: Graph, known: Sample[], peak: number) => SVGElement} */
function curve({figure}, known, peak) {
  const end = samples[samples.length - 1]?.time, span = spanMs();
  /** @param {Sample} sample */
  const x = sample => (WIDTH * (1 - (end - sample.time) / span)).toFixed(1);
  /** @param {Sample} sample */
  const y = sample => (HEIGHT * (1 - sample[figure] / (peak * HEADROOM || 1))).toFixed(1);
  const paths = runsOf(known).flatMap(run => {
    const line = `M${run.map(sample => `${x(sample)} ${y(sample)}`).join('L')}h0`;
    return [svg('path', {class: 'area', d: `${line}V${HEIGHT}H${x(run[0])}z`}), svg('path', {class: 'line', d: line})];
  });
  return svg('svg', {viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': 'true'}, ...paths);
}

/** @param {Graph} graph */
function card(graph) {
  const {title, help, figure, format, none = 'unknown'} = graph;
  const known = samples.filter(sample => Number.isFinite(sample[figure]));
  const last = samples[samples.length - 1]?.[figure], peak = Math.max(0, ...known.map(sample => sample[figure]));
  return el('figure', 'card graph',
    el('figcaption', '', el('b', '', title), el('span', 'soft', help)),
    el('div', 'figure', Number.isFinite(last) ? el('strong', '', format(last)) :
      el('strong', 'soft', samples.length > 0 ? none : 'measuring…'),
    el('span', 'soft', peak > 0 && `peak ${format(peak)}`)),
    curve(graph, known, peak));
}

export const graphs = () => GRAPHS.map(card);
