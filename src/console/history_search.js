// The search of the tab History: its address, its form, and its parameters for a member.
import {commonPrefixOf, shown, typed} from './bytes.js';
import {button, el} from './dom.js';
import {go} from './route.js';

/**
 * @typedef {import('./bytes.js').Bytes} Bytes
 * @typedef {{since?: string, until?: string, user?: Bytes, kind?: string}} Filter As /history takes it.
 * @typedef {{key?: Bytes, prefixes: Bytes[], filter: Filter}} Search A key, or prefixes; neither: all keys.
 */

/** @type {[field: 'created' | 'changed' | 'deleted' | 'expired', tone: import('./dom.js').Tone][]} */
export const KINDS = [['created', 'good'], ['changed', 'warn'], ['deleted', 'bad'], ['expired', 'plain']];

const SECOND_MS = 1000, MINUTE_MS = 60000;

/** @type {(parameters: import('./route.js').Parameters) => Search} Further prefixes are prefix2, prefix3, … */
export function searchOf(parameters) {
  const {key, since, until, user, kind} = parameters, filter = {since, until, user, kind};
  const prefixes = Object.entries(parameters)
    .flatMap(([name, value]) => /^prefix\d*$/.test(name) && value ? [value] : []);
  if (!key) return {prefixes, filter};
  // A browser removes the keys "." and ".." from a path, so they are taken as prefixes.
  return /^\.\.?$/.test(key) ? {prefixes: [key], filter} : {key, prefixes: [], filter};
}

/** @type {(search: Search) => import('./route.js').Parameters} The inverse of searchOf. */
export const addressOf = ({key, prefixes, filter}) => ({
  key, ...Object.fromEntries(prefixes.map((prefix, i) => [i === 0 ? 'prefix' : `prefix${i + 1}`, prefix])), ...filter,
});

/** @type {(time: string | undefined, ms: number) => string | undefined} Only a whole second, as the form has it. */
const shifted = (time, ms) =>
  time?.endsWith('.000Z') && Date.parse(time) > 0 ? new Date(Date.parse(time) + ms).toISOString() : time;

/** @type {(filter: Filter) => Filter} Rows show whole seconds, so each bound includes all of its second. */
export const queryOf = filter =>
  ({...filter, since: shifted(filter.since, -1), until: shifted(filter.until, SECOND_MS - 1)});

/** @param {Search} search */
export const isFiltered = search => Object.values(search.filter).some(Boolean);

/** @type {(search: Search) => Bytes} The longest prefix that all its keys have. */
export const commonPrefix = ({key, prefixes}) => key ?? commonPrefixOf(prefixes);

/** @type {(time?: string) => string} For a field, in the browser's time zone; empty unless it is a time. */
function localTime(time) {
  const date = new Date(time?.includes('T') ? time : NaN);
  if (Number.isNaN(date.getTime())) return '';
  return new Date(date.getTime() - date.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 19);
}

/** @type {(field: HTMLInputElement) => string | undefined} */
const timeOf = field => field.value ? new Date(field.value).toISOString() : undefined;

/** @type {(id: string, time?: string) => HTMLInputElement} */
const timeField = (id, time) =>
  el('input', {id, type: 'datetime-local', step: 1, max: '9999-12-30T00:00', value: localTime(time)});

/** @type {(label: string, value: Bytes, attributes?: import('./dom.js').Attributes) => HTMLInputElement} */
const nameField = (label, value, attributes = {}) => el('input',
  {class: 'mono', value: shown(value), 'aria-label': label, autocapitalize: 'off', spellcheck: 'false', ...attributes});

/** @param {string} [chosen] An address may have several kinds. */
function kindField(chosen = '') {
  const kinds = new Set(['', ...KINDS.map(([kind]) => kind), chosen]);
  return el('select', {id: 'kind'}, ...[...kinds].map(kind =>
    el('option', {value: kind, selected: kind === chosen}, kind || 'any')));
}

/** @type {(label: string, field: HTMLElement) => HTMLElement} */
const labelled = (label, field) => el('label', 'field', label, field);

/** @param {Search} search */
export function searchForm({key, prefixes, filter}) {
  const which = el('select', {'aria-label': 'Which keys'}, el('option', {value: 'prefix'}, 'Keys that begin with'),
    el('option', {value: 'key', selected: Boolean(key)}, 'Exact key'));
  const first = nameField('Key or prefix', key ?? prefixes[0] ?? '', {id: 'search', placeholder: 'anything'});
  /** @param {Bytes} prefix */
  const further = prefix => nameField('Another prefix', prefix, {placeholder: 'another prefix'});
  const more = el('div', {id: 'prefixes', class: 'field'}, ...prefixes.slice(1).map(further));
  const since = timeField('since', filter.since), until = timeField('until', filter.until);
  const user = nameField('User', filter.user ?? '', {id: 'by', placeholder: 'any user'}), kind = kindField(filter.kind);

  function addPrefix() {
    which.value = 'prefix';
    more.appendChild(further('')).focus();
  }

  /** @param {Event} event */
  function onsubmit(event) {
    const names = [first, ...more.querySelectorAll('input')].map(field => typed(field.value)).filter(Boolean);
    const chosen = {since: timeOf(since), until: timeOf(until), user: typed(user.value.trim()), kind: kind.value};
    event.preventDefault();
    go('history', addressOf(which.value === 'key' ? {key: typed(first.value), prefixes: [], filter: chosen}
      : {prefixes: names, filter: chosen}));
  }

  return el('form', {role: 'search', onsubmit},
    el('div', 'row search', which, first, button('Add a prefix', addPrefix), el('button', '', 'Show')), more,
    el('div', 'filter', labelled('Since', since), labelled('Until', until),
      labelled('User', user), labelled('Kind', kind)));
}
