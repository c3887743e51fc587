// What the tenants have used, and the overview of one tenant.
import {badge, count, h, size, table, text} from './dom.js';
import {field, get, link, panel, query, searchForm, tenantField, user} from './page.js';
import {plot} from './plots.js';
import {quotas} from './quotas.js';

const day = 86400e3;
const date = time => new Date(time).toISOString().slice(0, 10);
const columns = {received: 'Incoming', sent: 'Outgoing', sentRecipients: 'Outgoing recipients', spam: 'Marked as spam', quarantined: 'Quarantined', refused: 'Refused', delivered: 'Delivered', bounced: 'Bounced'};

const report = wanted => panel('Usage by day (UTC)', () => get('usage', wanted), ({rows}) => [
  table([
    ['Day', row => row.day, 'short'], ['Tenant', row => !user.tenant && text(row.tenant)],
    ...Object.entries(columns).map(([name, title]) => [title, row => count(row.counts[name]), 'number']), ['Size', row => size(row.counts.octets), 'number'],
  ], rows.toReversed().slice(0, 500), 'There was no mail in this period.'),
  rows.length > 0 && h('p', {}, `The whole report (${count(rows.length)} rows): `, ['csv', 'json'].map(format =>
    [h('a', {href: `v1/usage?${query({...wanted, format})}`, download: `usage.${format}`}, format.toUpperCase()), ' '])),
]);

export const usage = given => [
  searchForm('customers', h('input', {type: 'hidden', name: 'kind', value: 'usage'}), tenantField(given),
    field('First day', 'from', given.from, {type: 'date'}), field('Last day', 'to', given.to, {type: 'date'})),
  report({tenant: given.tenant, from: given.from, to: given.to}),
];

const domains = ({items, next}) => [
  h('p', {class: 'soft'}, items.length ? 'Open a domain to set it up, or to check its DNS records.' : 'Ask your provider to add a domain.'),
  items.map(({name, proof}) => h('p', {}, h('a', {href: link('domain', {name})}, text(name)), proof === 'pending' && [' ', badge('not set up', 'warn')])),
  next && h('p', {}, h('a', {href: link('customers')}, 'All domains')),
];

export function tenantOverview() {
  const days = Array.from({length: 31}, (_, index) => date(Date.now() - (30 - index) * day));
  const plots = ({rows}) => h('div', {class: 'plots'}, [['received', 'accent'], ['sent', 'good'], ['spam', 'warn'], ['quarantined', 'bad']].map(([name, tone]) =>
    plot(columns[name].toLowerCase(), tone, days.map(each => rows.find(row => row.day === each)?.counts[name] ?? 0), days[0], 86400)));
  return [
    panel(null, () => get(`tenants/${user.tenant}`), tenant => [
      h('h2', {}, text(tenant.title ?? tenant.name)),
      (tenant.suspended || tenant.paused) && h('p', {role: 'status'}, badge(tenant.suspended ? 'suspended' : 'paused', 'bad'),
        tenant.suspended ? ' You cannot send mail, and your queued mail waits.' : ' Your outgoing mail is accepted, and waits in the queue.', ' Only the provider can end this.'),
      h('p', {}, h('a', {href: link('customers')}, 'Manage your domains, accounts and keys'), ', or ', h('a', {href: link('messages')}, 'find a message'), '.'),
    ]),
    panel('Your domains', () => get('domains', {origin: 'all', limit: 10}), domains),
    quotas(user.tenant),
    panel('Messages of the last 31 days', () => get('usage', {from: days[0]}), plots, 30),
    report({from: days[0]}),
  ];
}
