// A table whose columns are functions of a row. On a narrow screen each row becomes a block.
import {el} from './dom.js';

/**
 * @template Row
 * @typedef {[title: string, cell: (row: Row) => import('./dom.js').Child, kind?: 'number' | 'actions']} Column
 */

/**
 * A column without any cell is left out.
 * @template Row
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 */
export function table(columns, rows) {
  const used = columns.filter(([, cell]) => rows.some(cell));
  return el('table', '',
    el('thead', '', el('tr', '', ...used.map(([title, , kind]) => el('th', {scope: 'col', class: kind}, title)))),
    el('tbody', '', ...rows.map(row => el('tr', '',
      ...used.map(([title, cell, kind]) => el('td', {class: kind, 'data-title': title}, cell(row)))))));
}
