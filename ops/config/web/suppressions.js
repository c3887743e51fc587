// The addresses that get no more outgoing mail.
import {advice, badge, empty, h, table, text, time} from './dom.js';
import {action, field, get, link, panel, plain, post, searchForm, tenantField, user} from './page.js';

export function suppressions(given) {
  const tenant = given.tenant || undefined;
  // A page of the node may be empty although more follows.
  async function load() {
    let page = await get('suppressions', given);
    while (!page.rows.length && page.next) page = await get('suppressions', {...given, cursor: page.next});
    return page;
  }
  const adding = action('Add addresses', 'administrator', {
    about: tenant, explanation: 'All nodes refuse outgoing mail to these addresses.', fields: () => field('Addresses, with commas between them', 'addresses', '', {required: true}),
    run: async ({addresses, reason}) => `Added: ${(await post('suppressions/add', {addresses: addresses.split(/[\s,;]+/).filter(Boolean), reason, tenant})).changed}.`,
  });
  const removing = row => action('Remove', 'help-desk', {
    about: row.address, explanation: 'The address gets mail again. After a complaint, do this only if the recipient asks for it.',
    run: ({reason}) => post('suppressions/remove', {addresses: [row.address], reason, tenant}).then(() => 'Removed.'),
  });
  return [
    searchForm('suppressions', field('Address or domain', 'match', given.match), tenantField(given)),
    panel(null, () => load().catch(error => error.status === 409 ? {off: error.message} : Promise.reject(error)), page => page.off ? empty(user.tenant ? 'Your provider keeps no suppression list.' : advice(page.off)) : [
      h('div', {class: 'row'}, adding, h('span', {class: 'soft'}, 'Addresses that have bounced or complained get no more mail. Each tenant has its own list.')),
      table([
        ['Address', row => text(row.address)], ['Reason', row => badge(row.reason, row.reason === 'complaint' ? 'bad' : 'warn')], ['Stops', row => row.scope === 'bulk' ? 'all but transactional mail' : 'all mail'],
        ['Detail', row => text(plain(row.note))],
        ['Since', row => time(row.since)], ['Until', row => time(row.expires) ?? 'no end'], ['Action', removing],
      ], page.rows, given.match ? 'No address was found.' : 'The list is empty.'),
      page.next && h('p', {}, h('a', {href: link('suppressions', {...given, cursor: page.next})}, 'Next page')),
    ]),
  ];
}
