// Buttons that pause, resume and cancel a mailing, for the pages that show one.
import {badge} from './dom.js';
import {action, get, send, user, usualReason} from './page.js';

/** The orders of one tenant, or of all owners. */
export async function mailingOrders(tenant) {
  const orders = [];
  let cursor;
  do {
    const page = await get('mailings', {tenant, cursor, limit: 10000});
    orders.push(...page.items);
    cursor = page.next;
  } while (cursor);
  return orders;
}

const find = (orders, name, tenant) => orders.find(each => each.name === name && (each.tenant ?? '') === (tenant ?? ''));

export function mailingState(orders, name, tenant) {
  const [own, all] = [find(orders, name, tenant), find(orders, '*', tenant)];
  if (own?.cancelled || all?.cancelled) return badge(own?.cancelled ? 'cancelled' : 'all mail is cancelled', 'bad');
  return (own?.paused || all?.paused) && badge(own?.paused ? 'paused' : 'all mail is paused', 'warn');
}

export function mailingActions(orders, name, tenant) {
  const order = find(orders, name, tenant) ?? {}, isLocked = user.tenant && order.locked;
  // An order for * would stop all mail of the tenant.
  if (name === '*' || order.cancelled) return null;
  const warning = isLocked ? ' The provider has locked the order for this mailing, so only the provider can undo this.' : '';
  const change = (label, fields, done, explanation, tone) =>
    action(label, 'administrator', {
      about: tenant && !user.tenant ? `${tenant}: ${name}` : name,
      explanation: explanation + (fields.cancelled ? warning : ''),
      tone,
      usualReason,
      async run({reason}) {
        await send('PATCH', `mailings/${encodeURIComponent(name)}`, {tenant, reason}, fields);
        return `${done}: ${name}.`;
      },
    });
  return [
    !order.paused && change('Pause mailing', {paused: true}, 'Paused', 'Its queued and later mail waits on all nodes.'),
    order.paused && (!isLocked || order.pausedByTenant) && change('Resume mailing', {paused: false}, 'Resumed', 'Ends the pause on all nodes.'),
    change(
      'Cancel mailing',
      {cancelled: true},
      'Cancelled',
      'All nodes drop its queued mail without a bounce, and refuse later mail with this label until the order is removed.',
      'danger',
    ),
  ];
}
