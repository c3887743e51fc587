// Elements, formats and requests that all pages use. No text ever becomes markup.
import {readable} from './names.js';

/** Makes an element. An attribute that begins with "on" is a listener; false and null are left out. */
export function h(tag, attributes = {}, ...children) {
  const isSVG = ['svg', 'path', 'rect', 'line'].includes(tag);
  const element = isSVG ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (value !== false && value != null) element.setAttribute(name, value === true ? '' : value);
  }
  return fill(element, ...children);
}

export function fill(element, ...children) {
  element.replaceChildren(...children.flat(Infinity).filter(child => child !== false && child != null && child !== ''));
  return element;
}

/** Control characters and marks of direction would let a sender disguise a name such as "gpj.exe". */
export function visible(value, longest = 160) {
  const letters = [...String(value ?? '').replace(/[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, '\ufffd')];
  return letters.length > longest ? letters.slice(0, longest).join('') + '…' : letters.join('');
}

/** Text that may come from a message. */
export const text = (value, longest) => exact(readable(String(value ?? '')), longest);

/** The same, for a link, in which the spelling of a domain matters. */
export function exact(value, longest) {
  const shown = visible(value, longest);
  // Only a very long word may be broken to fit a column; otherwise tables would break every address.
  return shown === '' ? null : h('bdi', {class: /\S{32}/.test(shown) && 'long'}, shown);
}

/** An envelope sender. That of a bounce or a report is empty. */
export const sender = (address, longest) => address === '' ? '<> (no sender)' : text(address, longest);

/** Text of the node, in which `this` is a command. */
export const advice = value => visible(readable(value ?? ''), 1000).split('`').map((part, index) => index % 2 ? h('code', {}, part) : part);

export const count = number => Number(number).toLocaleString('en');
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
export const points = number => Number(number).toFixed(1);
export const size = octets => octets < 1024 ? `${octets} B` : octets < 2 ** 20 ? `${points(octets / 1024)} KiB` : octets < 2 ** 30 ? `${points(octets / 2 ** 20)} MiB` : `${points(octets / 2 ** 30)} GiB`;
export const badge = (label, tone = 'soft') => h('span', {class: `badge ${tone}`}, label);
export const empty = sentence => h('p', {class: 'soft'}, sentence);

export function time(moment, language = []) {
  if (!moment) return null;
  const [date, now] = [new Date(moment), new Date()];
  const day = date.toDateString() === now.toDateString() ? {second: '2-digit'}
    : {year: date.getFullYear() === now.getFullYear() ? undefined : 'numeric', month: 'short', day: 'numeric'};
  return h('time', {datetime: moment, title: moment, class: 'short'}, date.toLocaleString(language, {...day, hour: '2-digit', minute: '2-digit'}));
}

/** Each column is [title, function of a row, class]. A column without any value is left out. */
export function plainTable(columns, rows, ifEmpty) {
  if (!rows.length) return empty(ifEmpty);
  const used = columns.map(([title, cell, kind]) => ({title, kind, cells: rows.map(row => h('div', {}, cell(row)))}))
    .filter(({cells}) => cells.some(cell => cell.hasChildNodes()));
  return h('table', {},
    h('thead', {}, h('tr', {}, used.map(({title, kind}) => h('th', {scope: 'col', class: kind}, title)))),
    h('tbody', {}, rows.map((_, index) => h('tr', {}, used.map(({title, kind, cells}) => h('td', {'data-label': title, class: kind}, cells[index]))))));
}

/** The same, and the user can sort and export the rows that are shown. */
export function table(columns, rows, ifEmpty) {
  const element = plainTable(columns, rows, ifEmpty);
  if (rows.length < 2) return element;
  const heads = [...element.querySelectorAll('th')], body = element.tBodies[0];
  const hasData = head => !['Action', 'Select'].includes(head.textContent) && !head.matches('.graph');
  const value = cell => cell.querySelector('time')?.dateTime ?? cell.innerText.trim();
  const order = new Intl.Collator(undefined, {numeric: true}).compare;
  function sort(head) {
    const sign = head.ariaSort === 'ascending' ? -1 : 1, key = row => value(row.cells[head.cellIndex]);
    const compare = head.matches('.number') ? (first, second) => amount(first) - amount(second) : order;
    for (const each of heads) each.removeAttribute('aria-sort');
    head.ariaSort = sign > 0 ? 'ascending' : 'descending';
    body.append(...[...body.rows].map(row => [key(row), row]).sort(([first], [second]) => sign * compare(first, second)).map(([, row]) => row));
  }
  function save() {
    const shown = heads.filter(hasData);
    download('chappe.csv', [shown.map(head => head.textContent), ...[...body.rows].map(row => shown.map(head => value(row.cells[head.cellIndex])))]);
  }
  for (const head of heads.filter(hasData)) fill(head, h('button', {class: 'sort', onclick: () => sort(head)}, head.textContent));
  element.className = 'sortable';
  return [element, h('p', {class: 'export'}, h('button', {class: 'sort', onclick: save}, 'Export these rows as CSV'))];
}

/** The number in a text such as "1,204" or "3.5 MiB". */
const amount = text => (parseFloat(text.replaceAll(',', '')) || 0) * 1024 ** (['KiB', 'MiB', 'GiB'].findIndex(unit => text.endsWith(unit)) + 1);

/** A spreadsheet would run a sender's text that begins like a formula. */
function download(name, rows) {
  const cell = text => `"${(/^[=+\-@]/.test(text) && Number.isNaN(Number(text)) ? `'${text}` : text).replaceAll('"', '""')}"`;
  const href = URL.createObjectURL(new Blob(['\ufeff', ...rows.map(row => row.map(cell).join(',') + '\r\n')], {type: 'text/csv'}));
  h('a', {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/** Pairs of a name and a value; those without a value are left out. */
export const facts = pairs => h('dl', {}, pairs.filter(([, value]) => value != null && value !== false).map(([name, value]) => [h('dt', {}, name), h('dd', {}, value)]));

/** Addresses are relative, so that a proxy can serve the page below a path. A body makes the request a POST. */
export async function request(address, body, method = 'POST') {
  const options = body && {method, headers: {'Content-Type': 'application/json', 'X-Requested-With': 'chappe'}, body: JSON.stringify(body)};
  const response = await fetch(address, options).catch(() => { throw new Error('The node does not answer.'); });
  const answer = await response.json().catch(() => ({message: `The answer has status ${response.status}.`}));
  if (response.ok) return answer;
  throw Object.assign(new Error([answer.message, answer.advice].filter(Boolean).join(': ')), {status: response.status, result: answer.result});
}
