// Makes and updates elements. Strings become text nodes or values of attributes, never HTML.

/**
 * @typedef {Node | string | false | null | undefined} Child The last three are left out.
 * @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} Attributes
 */

/** @type {(children: Child[]) => (Node | string)[]} */
const present = children => /** @type {(Node | string)[]} */ (children.filter(Boolean));

/** @type {(element: Element, attributes: Attributes) => void} */
function setAttributes(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') Object.assign(element, {[name]: value});
    else if (value === true) element.setAttribute(name, '');
    else if (value !== false && value !== undefined) element.setAttribute(name, String(value));
  }
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes | string} attributes A string is the class.
 * @param {Child[]} children
 */
export function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  setAttributes(element, typeof attributes === 'string' ? {class: attributes || undefined} : attributes);
  element.append(...present(children));
  return element;
}

/** @type {(tag: string, attributes: Attributes, ...children: Node[]) => SVGElement} */
export function svg(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  setAttributes(element, attributes);
  element.append(...children);
  return element;
}

/** @param {string} id */
export const byId = id => /** @type {HTMLElement} */ (document.getElementById(id));

/** @type {(old: Element, fresh: Element) => void} */
function updateElement(old, fresh) {
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const {name, value} of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  if (old instanceof HTMLElement && fresh instanceof HTMLElement) old.onclick = fresh.onclick;
  fill(old, ...fresh.childNodes);
}

/**
 * Gives `parent` such children by changing those that it has, so that focus, selection and
 * scrolling last. Of the handlers it takes over only onclick, so it is not for fields of forms.
 * @type {(parent: Element, ...children: Child[]) => void}
 */
export function fill(parent, ...children) {
  const nodes = present(children).map(child => typeof child === 'string' ? new Text(child) : child);
  const olds = [...parent.childNodes];
  nodes.forEach((fresh, i) => {
    const old = olds[i];
    if (!old) parent.append(fresh);
    else if (old.nodeName !== fresh.nodeName) old.replaceWith(fresh);
    else if (old instanceof Element && fresh instanceof Element) updateElement(old, fresh);
    else if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
  });
  for (const old of olds.slice(nodes.length)) old.remove();
}

// ---- parts that several tabs have ----

/** @typedef {'good' | 'warn' | 'bad' | 'plain'} Tone */

const ICONS = {
  folder: 'M2 4.5a1 1 0 0 1 1-1h3l1.5 1.5H13a1 1 0 0 1 1 1v6a1 1 0 0 1-1 1H3a1 1 0 0 1-1-1z',
  key: 'M4 2h5l3 3v9H4zM9 2v3h3',
  good: 'M3.5 8.5l3 3 6-7',
  warn: 'M8 3.5v5.5M8 12v.3',
  bad: 'M4 4l8 8M12 4l-8 8',
  plain: 'M5.8 5.8a2.2 2.2 0 1 1 3.3 1.9C8.4 8.1 8 8.5 8 9.5M8 12.2v.3',
};

/** @param {keyof typeof ICONS} name */
export const icon = name =>
  svg('svg', {class: `icon icon-${name}`, viewBox: '0 0 16 16', 'aria-hidden': 'true'}, svg('path', {d: ICONS[name]}));

/** @type {(label: string, onclick: (event: Event) => unknown, kind?: string) => HTMLButtonElement} */
export const button = (label, onclick, kind) => el('button', {type: 'button', class: kind, onclick}, label);

/** @type {(tone: Tone, ...children: Child[]) => HTMLElement} */
export const notice = (tone, ...children) => el('div', `notice ${tone}`, ...children);

/** @type {(tone: Tone, text: string) => HTMLElement} */
export const badge = (tone, text) => el('span', `badge ${tone}`, text);

/** @type {(title: string, ...text: Child[]) => HTMLElement} */
export const emptyState = (title, ...text) => el('div', 'empty', el('b', '', title), el('p', '', ...text));

/** @type {(facts: [name: string, value: Child][]) => HTMLElement} Those without a value are left out. */
export const factList = facts => el('dl', 'facts',
  ...facts.map(([name, value]) => value && el('div', '', el('dt', '', name), el('dd', '', value))));

/**
 * Buttons of which one is pressed.
 * @template {string} Name
 * @param {string} label
 * @param {Name[]} names
 * @param {Name | undefined} chosen
 * @param {(name: Name) => unknown} choose
 */
export const choice = (label, names, chosen, choose) => el('div', {class: 'choice', role: 'group', 'aria-label': label},
  ...names.map(name =>
    el('button', {type: 'button', 'aria-pressed': String(name === chosen), onclick: () => choose(name)}, name)));
