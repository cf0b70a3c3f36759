// Numbers, sizes and times for people.

/** @type {(n: number) => string} With three significant digits, or whole. */
export const number = n =>
  n.toLocaleString('en-GB', n < 100 ? {maximumSignificantDigits: 3} : {maximumFractionDigits: 0});

/** @type {(n: number, one: string, many?: string) => string} */
export const count = (n, one, many = one + 's') => `${number(n)} ${n === 1 ? one : many}`;

/** @type {(names: string[]) => string} */
export const list = names =>
  names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names[names.length - 1]}` : names[0];

/** @type {(amount: number, units: [name: string, size: number, from: number][]) => string} */
function inUnits(amount, units) {
  const [name, size] = units.find(([, , from]) => amount >= from) ?? units[units.length - 1];
  const scaled = amount / size;
  return `${number(scaled < 10 ? Number(scaled.toPrecision(2)) : Math.round(scaled))} ${name}`;
}

/** @type {(bytes: number) => string} */
export const size = bytes => inUnits(bytes,
  [['TiB', 2 ** 40, 2 ** 40], ['GiB', 2 ** 30, 2 ** 30], ['MiB', 2 ** 20, 2 ** 20], ['KiB', 1024, 1024], ['B', 1, 0]]);

const SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** @type {(ms: number) => string} */
export const duration = ms => inUnits(ms,
  [['days', DAY, 2 * DAY], ['h', HOUR, 2 * HOUR], ['min', MINUTE, 2 * MINUTE], ['s', SECOND, SECOND], ['ms', 1, 0]]);

/** @type {(ms: number) => string} In whole seconds at least, for a figure that is to stay calm. */
export const age = ms => ms < SECOND ? 'under 1 s' : duration(ms - ms % SECOND);

/** @type {(date: Date) => string} */
export const day = date => date.toLocaleDateString('en-GB', {day: 'numeric', month: 'short', year: 'numeric'});

/** @type {(date: Date) => string} In the browser's time zone, with the day unless that is today. */
export function moment(date) {
  const time = date.toLocaleTimeString('en-GB');
  return day(date) === day(new Date()) ? time : `${day(date)}, ${time}`;
}
