import {advice, badge, count, empty, h, plural, size, table, text, time} from './dom.js';
import {get, link, panel} from './page.js';
import {bar, plot, share} from './plots.js';

export function overview() {
  return [
    h('div', {class: 'columns'}, panel('What needs attention', attention, checkup, 30), panel('Nodes', nodes, members, 3)),
    traffic(),
    panel('Top senders and domains', () => get('overview/top'), top, 30),
    h('div', {class: 'columns'}, panel('Queue by destination and age', () => get('overview/queue'), queue, 10), panel('Reasons of the last refusals', () => get('overview/refusals'), refusals, 10)),
  ];
}

async function attention() {
  const [{findings}, {total}, queued] = await Promise.all([get('cluster/doctor', {quick: 'true'}), get('overview/held'), get('overview/queue')]);
  return {findings, held: total, heldInAll: queued.total.held};
}

const otherHolds = number => h('p', {},
  badge('held', 'warn'), ` Held in all queues: ${count(number)}. A campaign's mail is delivered when its hold ends, unless you delete it. Review the `,
  h('a', {href: link('filter')}, 'campaigns'), ', the ', h('a', {href: link('hosts')}, 'hosts'), ' and the ', h('a', {href: link('queue')}, 'queue'), '.');

function checkup({findings, held, heldInAll}) {
  const problems = findings.filter(finding => finding.severity !== 'ok'), notes = findings.filter(finding => finding.severity === 'ok');
  const list = some => h('ul', {class: 'plain'}, some.map(finding => h('li', {},
    finding.severity !== 'ok' && [badge(finding.severity, finding.severity === 'critical' ? 'bad' : 'warn'), ' '], advice(finding.what),
    finding.advice && h('div', {class: 'soft'}, 'What to do: ', advice(finding.advice)))));
  return [
    held > 0 && h('p', {}, badge('held', 'warn'), ` The filter or a milter holds ${plural(held, 'message')}. `, h('a', {href: link('held')}, 'Review the held mail.')),
    heldInAll > held && otherHolds(heldInAll),
    problems.length ? list(problems) : !held && !heldInAll && h('p', {class: 'good'}, 'Nothing. All checks have passed.'),
    notes.length > 0 && h('details', {}, h('summary', {}, `Passed checks and notes (${notes.length})`), list(notes)),
  ];
}

const states = {alive: ['up', 'good'], dead: ['down', 'bad'], parked: ['stopped', 'bad'], sick: ['store is sick', 'bad'], left: ['has left', 'soft'], quarantined: ['evicted', 'bad']};

/** The last figures of a node that does not answer may be wrong by now. */
const figure = show => row => row.state === 'left' ? null : row.silentSince || ['dead', 'parked'].includes(row.state) || !row.load
  ? h('span', {class: 'soft', role: 'img', 'aria-label': 'no answer', title: 'no answer'}, '–') : show(row.load);

async function nodes() {
  const [list, copies] = await Promise.all([get('cluster/members'), get('copies').catch(() => null)]);
  return list.members.map(row => ({...row, copies: copies?.members[row.name]}));
}

const uncopied = ({copies}) => !copies?.isOn ? '–' : copies.uncopied > 0 ? badge(count(copies.uncopied), 'warn') : count(0);

const members = rows => table([
  ['Node', row => [text(row.name), row.isSelf && h('span', {class: 'soft'}, ' (this\u00a0one)')]],
  ['State', row => [badge(...states[row.state] ?? [row.state, 'warn']), row.silentSince && row.state !== 'left' && [' since ', time(row.silentSince)]]],
  ['Queued', figure(load => count(load.queuedMessages)), 'number'],
  ...rows.length > 1 ? [['Without copy', uncopied, 'number']] : [],
  ['Quarantine', figure(load => h('a', {href: link('quarantine')}, count(load.quarantinedMessages ?? 0))), 'number'],
  ['Free disk', figure(load => size(load.freeOctets)), 'number'],
], rows);

function traffic() {
  let span = 'hour';
  const series = [
    ['accepted', 'messages accepted', 'accent'], ['incoming', 'of them incoming', 'accent'], ['outgoing', 'of them outgoing', 'accent'], ['refused', 'refusals', 'bad'],
    ['delivered', 'recipients delivered', 'good'], ['deferred', 'attempts deferred', 'warn'], ['spam', 'spam messages', 'warn'], ['viruses', 'messages with a virus', 'bad'],
  ];
  const values = (all, name) => all[name] ?? all.accepted.map((number, index) => Math.max(0, number - all.outgoing[index]));
  const section = panel('Traffic of all nodes', () => get('overview/traffic', {span}),
    data => h('div', {class: 'plots'}, series.map(([name, title, tone]) => plot(title, tone, values(data.series, name), data.start, data.stepSeconds))), 5);
  const buttons = ['hour', 'day', 'month', 'year'].map(name => h('button', {'aria-pressed': String(name === span), onclick(event) {
    span = name;
    for (const button of buttons) button.setAttribute('aria-pressed', button === event.target);
    section.update();
  }}, name[0].toUpperCase() + name.slice(1)));
  section.firstChild.after(h('div', {class: 'row', role: 'group', 'aria-label': 'Period'}, buttons));
  return section;
}

function top({messages, lists}) {
  if (!messages) return empty('No mail was accepted in the last day.');
  const titles = {senders: 'Outgoing from', destinations: 'Outgoing to', senderDomains: 'Incoming from', recipientDomains: 'Incoming to'};
  const search = (list, name) => link('messages', list === 'senders' ? {text: name} : {[list === 'senderDomains' ? 'sender' : 'recipient']: `@${name}`});
  return [
    h('p', {class: 'soft'}, `Of the newest ${plural(messages, 'message')} in the last day.`),
    h('div', {class: 'plots'}, Object.entries(titles).filter(([list]) => lists[list]).map(([list, title]) => h('div', {}, h('h3', {}, title), h('ul', {class: 'plain ranking'},
      Object.entries(lists[list]).sort((first, second) => second[1] - first[1]).map(([name, number]) => h('li', {}, h('a', {href: search(list, name)}, text(name, 60)), count(number))))))),
  ];
}

function queue({rows, total, ageBoundsMinutes, unanswered}) {
  if (!rows.length) return empty(Object.keys(unanswered ?? {}).length ? 'The nodes that answered have no queued mail.' : 'The queue is empty.');
  const sum = ages => ages.reduce((all, each) => all + each, 0), span = minutes => minutes < 60 ? `${minutes} min` : `${minutes / 60} h`;
  const names = [...ageBoundsMinutes.map((minutes, index) => index ? `${span(ageBoundsMinutes[index - 1])} to ${span(minutes)}` : `under ${span(minutes)}`), 'older'];
  const ages = row => bar(row.ages.map((number, index) => [sum(row.ages.slice(0, index)), sum(row.ages.slice(0, index + 1)), `age${index}`]), 0, sum(rows[0].ages),
    {label: row.ages.map((number, index) => number && `${names[index]}: ${number}`).filter(Boolean).join(', ')});
  return [
    h('p', {}, `${count(sum(total.ages))} waiting, of which ${count(total.held)} held.`),
    h('div', {class: 'row legend'}, names.map((name, index) => h('span', {}, h('span', {class: `age${index}`, 'aria-hidden': 'true'}, '■ '), `${name}: ${count(total.ages[index])}`))),
    table([
      ['Destination', row => h('a', {href: link('messages', {recipient: `@${row.domain}`})}, text(row.domain, 60))], ['Waiting', row => count(sum(row.ages)), 'number'], ['Held', row => count(row.held), 'number'], ['Age', ages, 'graph'],
      ['Examples', row => row.samples.slice(0, 5).map((id, index) => [h('a', {href: link('message', {id}), 'aria-label': `Message ${id}`}, `#${index + 1}`), ' '])],
    ], rows.slice(0, 15)),
  ];
}

function refusals({reasons}) {
  const rows = Object.entries(reasons).sort((first, second) => second[1] - first[1]).slice(0, 12);
  const total = Object.values(reasons).reduce((sum, number) => sum + number, 0);
  const search = reason => link('messages', {refused: 'true', text: reason.split('…')[0].trim().slice(0, 80)});
  return table([
    ['Reply', ([reason]) => h('a', {href: search(reason)}, text(reason))], ['Count', ([, number]) => count(number), 'number'],
    ['Share', ([, number]) => share(number, total, 'bad'), 'graph'],
  ], rows, 'Nothing was refused since the nodes started.');
}
