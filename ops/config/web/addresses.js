// The source addresses, and how fast each node sends to each provider.
import {badge, count, h, table, text, time} from './dom.js';
import {get, panel} from './page.js';
import {addressOrders} from './orders.js';
import {bar, share} from './plots.js';

export const addresses = () => [
  panel('Source addresses', () => get('sources'), sources, 10),
  panel('Destinations', () => get('overview/destinations'), destinations, 5),
];

const line = (...children) => h('div', {}, children);

function sources(overview) {
  const today = row => row.sent[0]?.recipients ?? {delivered: 0, deferred: 0, bounced: 0};
  const listed = listing => !listing.until && line(badge(listing.list, 'bad'), ' since ', time(listing.since), ': ', text(listing.text), listing.removal && line('Removal: ', text(listing.removal)));
  const blocked = refusal => Date.parse(refusal.until) > Date.now() && line(badge(refusal.provider, 'warn'), ' until ', time(refusal.until), ': ', text(refusal.reply));
  return [
    table([
      ['Address', row => [text(row.address), row.local && line('local: ', text(row.local))]], ['Pools', row => text(Object.keys(row.pools).join(', '))], ['Node', row => text(row.node ?? 'all')],
      ['State', row => badge(row.state === 'returning' ? `returning ${row.percent}%` : row.state, {active: 'good', listed: 'bad'}[row.state] ?? 'warn')],
      ['Listed or blocked', row => [row.listings.map(listed), row.refusals.map(blocked), row.orders.map(order => line(text(`${order.text}: ${order.reason}`))),
        row.missingOn.length > 0 && line('Not on an interface of ', text(row.missingOn.join(', ')))]],
      ...['Delivered', 'Deferred', 'Bounced'].map(title => [`${title} today`, row => count(today(row)[title.toLowerCase()]), 'number']),
      ['Action', addressOrders],
    ], overview.addresses, 'No source addresses are configured, so mail leaves from the addresses of the nodes.'),
    overview.domains.map(listing => !listing.until && line(text(listing.subject), listed(listing))),
    overview.lists.map(list => h('p', {class: list.problem ? 'warn' : 'soft'}, 'List ', text(list.name), list.checkedAt ? [', checked at ', time(list.checkedAt)] : ', not checked yet',
      list.problem && ['; it does not count: ', text(list.problem)])),
  ];
}

function destinations({members, warmUpPlan, warmUpAddresses}) {
  const rows = Object.entries(members).flatMap(([node, overview]) => overview.rows.map(row => ({...row, node})));
  const groups = Map.groupBy(rows.filter(row => row.warmUpDay != null), row => `${row.source} ${row.provider}`);
  const warming = [...groups.values()].map(group => ({...group[0], group, warmUpDay: Math.max(...group.map(row => row.clusterWarmUpDay ?? row.warmUpDay))}));
  const planned = row => warmUpPlan[Math.min(row.warmUpDay, warmUpPlan.length) - 1];
  // `warmUp` has the count of all nodes. A member of version 0.3.0 has only its own.
  const uncounted = group => group.filter(row => !row.warmUp).reduce((sum, row) => sum + (row.rates.find(use => use.rate.endsWith('/d'))?.count ?? 0), 0);
  const sent = ({group}) => Math.max(...group.map(row => row.warmUp?.count ?? 0)) + uncounted(group);
  return [
    table([
      ['Provider', row => text(row.provider)], ['Source', row => text(row.source)], ['Node', row => text(row.node)],
      ['Connections', row => row.connections + (row.connectionLimit == null ? '' : ` of ${row.connectionLimit}`), 'number'], ['Due', row => count(row.ready), 'number'],
      ['Limits', row => row.rates.map(use => line(`${count(use.count)} of ${use.rate}`, share(use.count, parseInt(use.rate))))],
      ['Back-off', row => [row.waitsFor && line('Waits for ', text(row.waitsFor)), row.rules.map(rule => line(badge(rule.name, 'warn'), ' until ', time(rule.until), ' after: ', text(rule.reply)))]],
    ], rows, 'No connection is open, and no limit is in use.'),
    warmUpAddresses.length > 0 && [
      h('h3', {}, 'Warm-up'), h('p', {class: 'soft'}, `The plan for ${warmUpAddresses.join(', ')}, in messages per day and provider: ${warmUpPlan.map(count).join(', ')}.`),
      table([
        ['Address', row => text(row.source)], ['Provider', row => text(row.provider)], ['Day', row => `${row.warmUpDay} of ${warmUpPlan.length}`, 'short'],
        ['Sent in 24 hours', row => `${count(sent(row))} of ${count(planned(row))}`, 'number'],
        ['Against the plan', row => bar([[0, sent(row), 'accent']], 0, 1.1 * Math.max(planned(row), sent(row)), {mark: planned(row)}), 'graph'],
      ], warming, 'These addresses have not sent yet.'),
    ],
  ];
}
