// The graphs of the tab Cluster. The curves stretch with their box, so the axis labels are HTML or
// are in an unscaled outer SVG.
import {el, svg} from './dom.js';
import {points} from './samples.js';
import {count, duration, number, size} from './words.js';

/**
 * @typedef {import('./samples.js').Point} Point
 * @typedef {(n: number) => string} Format
 * @typedef {{title: string, help: string, figure: keyof Point, format: Format, label?: Format,
 *   top: (peak: number) => number, none?: string}} Graph `label` and `top` are for the vertical axis.
 * @typedef {{from: number, spanMs: number, tickMs: number}} Period
 */

const MINUTE = 60000;
const LABEL_MARGIN = 8; // percent of the width at the right end, where a time would not fit

/** @type {Record<string, {spanMs: number, tickMs: number}>} */
export const SPANS = {
  '1 hour': {spanMs: 60 * MINUTE, tickMs: 15 * MINUTE},
  '5 minutes': {spanMs: 5 * MINUTE, tickMs: MINUTE},
};

/** @param {number} peak The result and its half are round numbers. */
function decimalTop(peak) {
  const unit = 10 ** Math.floor(Math.log10(peak || 1));
  return unit * ([1, 2, 4, 6, 8].find(factor => factor * unit >= peak) ?? 10);
}

/** @param {number} peak */
const countTop = peak => decimalTop(Math.max(peak, 2));
/** @param {number} peak */
const binaryTop = peak => 2 ** Math.ceil(Math.log2(Math.max(peak, 2048)));
/** @param {number} n */
const perSecond = n => `${number(Math.round(n * 10) / 10)} /s`;

const RATE = {format: perSecond, label: number, top: countTop};
const LATENCY = {format: duration, top: decimalTop, none: 'no writes'};

/** @type {Graph[]} */
const GRAPHS = [
  {title: 'Writes', help: 'log entries per second', figure: 'entriesPerSecond', ...RATE},
  {title: 'Reads', help: 'requests per second', figure: 'readsPerSecond', ...RATE},
  {title: 'Write latency', help: 'mean', figure: 'writeMs', ...LATENCY},
  {title: 'Disk latency', help: 'mean log sync', figure: 'flushMs', ...LATENCY},
  {title: 'Size', help: 'excluding history', figure: 'storeBytes', format: size, top: binaryTop},
  {title: 'Lag', help: 'slowest live member', figure: 'lag', format: n => count(n, 'entry', 'entries'),
    label: number, top: countTop},
];

/** @type {(period: Period, time: number) => number} */
const percentOf = ({from, spanMs}, time) => 100 * (time - from) / spanMs;

/** @type {(all: Point[], figure: keyof Point) => Point[][]} Split where the figure was not measured. */
function runsOf(all, figure) {
  /** @type {Point[][]} */
  const runs = [[]];
  for (const point of all) {
    if (Number.isFinite(point[figure])) runs[runs.length - 1].push(point);
    else runs.push([]);
  }
  return runs.filter(run => run.length > 0);
}

/** @type {(runs: Point[][], figure: keyof Point, period: Period, top: number) => SVGElement} */
function curve(runs, figure, period, top) {
  /** @param {Point} point */
  const x = point => percentOf(period, point.time).toFixed(2);
  /** @param {Point[]} run */
  const line = run => `M${run.map(p => `${x(p)} ${(100 * (1 - p[figure] / top)).toFixed(1)}`).join('L')}h0`;
  return svg('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none'},
    svg('path', {class: 'rule', d: 'M0 0H100M0 50H100'}), svg('path', {class: 'axis', d: 'M0 0V100H100'}),
    svg('path', {class: 'area', d: runs.map(run => `${line(run)}V100H${x(run[0])}z`).join('')}),
    svg('path', {class: 'line', d: runs.map(line).join('')}));
}

/** @param {Period} period */
function timeAxis(period) {
  const {from, spanMs, tickMs} = period, marks = [];
  for (let time = Math.ceil(from / tickMs) * tickMs; time < from + spanMs; time += tickMs) {
    const percent = percentOf(period, time), x = `${percent.toFixed(1)}%`;
    const clock = new Date(time).toTimeString().slice(0, 5);
    marks.push(svg('line', {class: 'rule', x1: x, x2: x, y2: '100%'}));
    if (percent < 100 - LABEL_MARGIN)
      marks.push(svg('svg', {x, y: '100%'}, svg('text', {y: '1.3em'}, new Text(clock))));
  }
  return marks;
}

/** @type {(graph: Graph, all: Point[], period: Period) => HTMLElement} */
function card(graph, all, period) {
  const {title, help, figure, format, label = format, none = 'unknown'} = graph;
  const runs = runsOf(all, figure), last = all[all.length - 1];
  const peak = Math.max(0, ...runs.flat().map(point => point[figure])), top = graph.top(peak);
  return el('figure', {class: 'card graph', 'aria-label': title},
    el('figcaption', '', el('b', '', title), el('span', 'soft', help)),
    el('div', 'figure', Number.isFinite(last[figure]) ? el('strong', '', format(last[figure])) :
      el('strong', 'soft', Number.isFinite(last.storeBytes) ? none : 'unknown'),
    el('span', 'soft', peak > 0 && `peak ${format(peak)}`)),
    el('div', {class: 'plot', 'aria-hidden': 'true'},
      el('div', 'scale', ...[label(top), label(top / 2), '0'].map(text => el('span', '', text))),
      svg('svg', {}, ...timeAxis(period), curve(runs, figure, period, top))));
}

/** @param {string} span A key of SPANS. */
export function graphs(span) {
  const now = Date.now(), period = {...SPANS[span], from: now - SPANS[span].spanMs}, all = points(period.from, now);
  return GRAPHS.map(graph => card(graph, all, period));
}
