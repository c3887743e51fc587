// What became of outgoing mail, by tenant, mailing, provider, pool and address.
import {count, empty, h, plainTable, table, text} from './dom.js';
import {choice, field, get, link, panel, searchForm, tenantField, user} from './page.js';
import {mailingActions, mailingOrders, mailingState} from './mailings.js';
import {plot, share} from './plots.js';

const titles = {
  tenant: 'Tenant',
  mailing: 'Mailing',
  provider: 'Provider',
  pool: 'Pool',
  address: 'Address',
};
const periods = [
  ['1', 'Today (UTC)'],
  ['2', 'Since yesterday'],
  ['7', '7 days'],
  ['31', '31 days'],
  ['366', 'A year'],
];
const series = [
  ['sent', 'recipients sent', 'good'],
  ['deferred', 'attempts deferred', 'warn'],
  ['bounced', 'recipients bounced', 'bad'],
  ['complaints', 'complaints', 'bad'],
];

export function figures(given) {
  const dimensions = Object.entries(titles).filter(([name]) => name !== 'tenant' || !user.tenant);
  const by = given.by || 'provider';
  return [
    searchForm(
      'figures',
      tenantField(given),
      dimensions.filter(([name]) => name !== 'tenant').map(([name, title]) => field(title, name, given[name])),
      choice('Period', 'days', periods, given.days),
      choice('One row for each', 'by', dimensions, by),
    ),
    panel(null, () => load(given, by), report => draw(report, given), 30),
  ];
}

/** The tenant of all rows, if the search names one. */
const owner = given => user.tenant ?? (given.tenant === '(none)' ? '' : given.tenant);

async function load(given, by) {
  const [report, orders] = await Promise.all([get('figures', parameters(given, by)), by === 'mailing' && mailingOrders(owner(given))]);
  return {...report, orders};
}

function parameters(given, by) {
  const days = Number(periods.find(([value]) => value === given.days)?.[0] ?? 1);
  const from = days > 1 && new Date(Date.now() - (days - 1) * 86400e3).toISOString().slice(0, 10);
  return {...Object.fromEntries(Object.keys(titles).map(name => [name, given[name]])), by, from};
}

function draw(report, given) {
  if (!report.groups.length) return empty('There was no such outgoing mail in this period.');
  const plots = series.map(([name, title, tone]) =>
    plot(title, tone, report.steps.map(step => step[name]), report.start, report.stepSeconds)
  );
  return [
    h('div', {class: 'plots'}, plots),
    h('h2', {class: 'next'}, `By ${report.by}`),
    groups(report, given),
    h(
      'div',
      {class: 'columns apart'},
      h('div', {}, h('h2', {class: 'next'}, 'Time to delivery'), delays(report)),
      h('div', {}, h('h2', {class: 'next'}, 'Commonest replies'), replies(report)),
    ),
  ];
}

const percent = (value, digits) => value == null ? '–' : `${value.toFixed(digits)}%`;
const seconds = value => value == null ? '–' : `${count(value.toFixed(value < 10 ? 1 : 0))} s`;

function span(length) {
  if (length < 60) return `${length} s`;
  return length < 3600 ? `${length / 60} min` : `${length / 3600} h`;
}

/** A name leads to the same page with one more condition. */
function groupName({name, tenant}, by, given) {
  if (name === '(other)') return name;
  const narrowed = {...given, [by]: name || '(none)'};
  if (tenant != null) narrowed.tenant = tenant || '(none)';
  const hasTenant = user.tenant || narrowed.tenant;
  const next = ['provider', hasTenant ? 'mailing' : 'tenant', 'address', 'pool'].find(each => !narrowed[each]);
  return h('a', {href: link('figures', {...narrowed, by: next ?? by})}, text(name || '(none)', 80));
}

function groups({by, groups, total, orders}, given) {
  const ofMailing = cell => ({name, tenant}) => orders && name && name !== '(other)' && cell(orders, name, tenant ?? owner(given));
  const number = (title, cell) => [title, row => cell(row.figures), 'number'];
  return [
    table([
      ['Tenant', row => text(row.tenant)],
      [titles[by], row => groupName(row, by, given)],
      ['State', ofMailing(mailingState)],
      number('Sent', each => count(each.sent)),
      number('Deferred', each => count(each.deferred)),
      number('Bounced', each => count(each.bounced)),
      number('Bounce rate', each => percent(each.bouncePercent, 1)),
      number('Complaints', each => count(each.complaints)),
      number('Complaint rate', each => percent(each.complaintPercent, 2)),
      number('Mean time', each => seconds(each.meanSecondsToDelivery)),
      ['Action', ofMailing(mailingActions)],
    ], groups),
    groups.length > 1 &&
    h('p', {}, `All together: ${percent(total.bouncePercent, 1)} bounces, ${percent(total.complaintPercent, 2)} complaints.`),
  ];
}

function delays({total, delayBoundsSeconds: bounds}) {
  const rows = total.delays
    .slice(0, total.delays.findLastIndex(number => number > 0) + 1)
    .map((number, index) => ({number, name: index < bounds.length ? `up to ${span(bounds[index])}` : 'longer'}));
  return plainTable(
    [
      ['Time', row => row.name, 'short'],
      ['Recipients', row => count(row.number), 'number'],
      ['Share', row => share(row.number, total.sent), 'graph'],
    ],
    rows,
    'Nothing was sent.',
  );
}

const replies = report =>
  plainTable(
    [
      ['Reply', row => text(row.text)],
      ['Deferred', row => count(row.deferred), 'number'],
      ['Bounced', row => count(row.bounced), 'number'],
    ],
    report.replies,
    'Nothing was deferred or bounced.',
  );
