// The queued mail of all nodes.
import {badge, h, sender, table, text, time} from './dom.js';
import {choice, field, get, link, panel, plain, searchForm, tenantField} from './page.js';

const states = [['', 'Any'], ['deferred', 'Deferred or scheduled'], ['held', 'Held'], ['waiting', 'Waiting']];
const cause = entry => entry.hold ? `${entry.hold.by}: ${entry.hold.reason}` : entry.obstacle ?? entry.recipients[0]?.lastReply;

export const queue = given => [
  searchForm('queue', field('Sender', 'sender', given.sender), field('Recipient', 'recipient', given.recipient), field('Text in the last reply', 'reply', given.reply),
    field('Mailing', 'mailing', given.mailing), choice('State', 'state', states, given.state), tenantField(given)),
  panel(null, () => get('overview/queued', given), page => [
    table([
      ['Accepted', entry => h('a', {href: link('message', {id: entry.id})}, time(entry.acceptedAt))], ['State', entry => entry.isScheduled ? badge('scheduled') : badge(entry.state, entry.state === 'active' ? 'good' : 'warn')],
      ['From', entry => sender(entry.sender, 60)], ['To', entry => text(entry.recipients.map(each => each.address).join(', '), 80)],
      ['Mailing', entry => entry.mailing && h('a', {href: link('queue', {...given, mailing: entry.mailing, cursor: null})}, text(entry.mailing, 60))],
      ['Cause', entry => text(plain(cause(entry)))], ['Next attempt', entry => time(entry.nextAttempt)], ['Node', entry => text(page.nodes[entry.id]), 'short'],
    ], page.entries, Object.values(given).some(Boolean) ? 'No message was found.' : 'No mail is waiting.'),
    page.next && h('p', {}, h('a', {href: link('queue', {...given, cursor: page.next})}, 'Newer messages')),
  ], 15),
];
