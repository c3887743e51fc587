import {badge, exact, facts, h, plainTable, plural, points, sender, size, table, text, time, visible} from './dom.js';
import {action, choice, field, get, link, may, panel, plain, post, searchForm, teaching, tenantField, unconfirmed, user} from './page.js';
import {scoreSheet} from './messages.js';
import {senderEntries} from './orders.js';

export function quarantine(given) {
  const wanted = {sender: given.sender, recipient: given.recipient, subject: given.subject, finding: given.finding, tenant: given.tenant, limit: 50};
  // A page of the node may be empty although more follows.
  async function load() {
    let page = await get('quarantine', {...wanted, cursor: given.cursor});
    while (!page.entries.length && page.next) page = await get('quarantine', {...wanted, cursor: page.next});
    return page;
  }
  return [
    searchForm('quarantine', field('Subject or author', 'subject', given.subject, {wide: true}), field('Sender', 'sender', given.sender),
      field('Recipient', 'recipient', given.recipient), field('Reason or finding', 'finding', given.finding), tenantField(given)),
    panel(null, load, page => [
      page.entries.length > 1 && may('help-desk') && selection(),
      table([
        ['Select', entry => page.entries.length > 1 && may('help-desk') && h('input', {type: 'checkbox', value: entry.id, 'aria-label': `Select ${visible(entry.subject, 60)}`})],
        ['Received', entry => time(entry.receivedAt)], ['From', entry => text(entry.author || entry.sender, 80)], ['To', entry => text(entry.recipients.join(', '), 80)],
        ['Subject', entry => h('a', {href: link('quarantined', {id: entry.id})}, text(entry.subject, 100) ?? '(no subject)')],
        ['Score', entry => points(entry.score), 'number'], ['Reason', entry => [reason(entry), findings(entry)]], ['Action', entry => release(entry)],
      ], page.entries, Object.values(given).some(Boolean) || Object.keys(page.unanswered ?? {}).length ? 'No message was found.' : 'The quarantine is empty.'),
      page.next && h('p', {}, h('a', {href: link('quarantine', {...given, cursor: page.next})}, 'Older messages')),
    ]),
  ];
}

/** The node takes 20 releases in one request. Dangerous messages are never released this way. */
function selection() {
  const boxes = () => [...document.querySelectorAll('tbody [type=checkbox]')], chosen = () => boxes().filter(box => box.checked).map(box => box.value);
  const all = (label, verb, role, done, explanation, tone) => action(label, role, {
    explanation, tone, usualReason: 'selected on the web page',
    fields() {
      if (!chosen().length) throw new Error('Select some messages first.');
      return h('p', {}, h('b', {}, plural(chosen().length, 'message')));
    },
    async run({reason}) {
      const ids = chosen(), results = [];
      for (let start = 0; start < ids.length; start += 20) results.push(...(await post(`quarantine/${verb}`, {ids: ids.slice(start, start + 20), reason})).results);
      const changed = results.filter(result => !result.problem).length, held = results.filter(result => result.heldBy).length;
      return `${plural(changed, 'message')} ${done}.${held ? ` ${held} still held in the queue.` : ''}${changed < ids.length ? ` ${ids.length - changed} not: dangerous, gone, or on a node that is down.` : ''}${unconfirmed(...results)}`;
    },
  });
  return h('div', {class: 'row'}, h('label', {class: 'check'}, h('input', {type: 'checkbox', onchange(event) { for (const box of boxes()) box.checked = event.target.checked; }}), 'Select all'),
    all('Release selected', 'release', 'help-desk', 'released', 'Delivers the messages unchanged, to all their recipients.'),
    all('Delete selected', 'delete', 'administrator', 'deleted', 'Deletes the messages and tells nobody.', 'danger'));
}

const reason = entry => [entry.isAdministratorOnly && [badge('dangerous', 'bad'), ' '], entry.heldBy && [badge(`held by ${entry.heldBy}`, 'warn'), ' '], text(entry.reason)];

const findings = entry => h('div', {class: 'soft'}, text(entry.findings.slice(0, 3).map(line => line.split(':')[0]).join(', ')));

/** The author may lack an address, or be cut before it. */
const address = entry => entry.author.match(/(?:^|<)([^<>\s]+@[^<>\s]+)>?\s*$/)?.[1] ?? entry.sender;

function change(label, verb, role, entry, options) {
  const recipients = [['', 'All recipients'], ...entry.recipients.slice(0, 200).map(each => [each, visible(each, 80)])];
  return action(label, role, {
    ...options, about: entry.subject, usualReason: !entry.isAdministratorOnly && 'decided on the web page',
    fields: () => entry.recipients.length > 1 && choice('For', 'recipient', recipients),
    async run({reason, recipient}) {
      const body = {ids: [entry.id], reason, recipient: recipient || undefined, allowDangerous: verb === 'release' && entry.isAdministratorOnly};
      const [result] = (await post(`quarantine/${verb}`, body)).results;
      if (!result || result.problem) throw new Error(result?.problem ?? 'The message is no longer in quarantine, or its node is down.');
      const done = verb === 'delete' ? 'Deleted.' : result.heldBy ? `Released, but still held by ${plain(result.heldBy)}.` : 'Released. It is being delivered.';
      return done + unconfirmed(result);
    },
  });
}

const release = (entry, then) => entry.isAdministratorOnly
  ? !user.tenant && change('Release anyway', 'release', 'administrator', entry, {then, tone: 'danger', explanation: 'This message may harm the computer of its recipient.'})
  : change('Release', 'release', 'help-desk', entry, {then, explanation: 'Delivers the message unchanged. If learning is on, it also teaches the filter that such mail is good.'});

/** The history of a moved domain's mail stays with the former tenant. */
function withoutHistory(error) {
  if (error.status !== 404) throw error;
  return {events: []};
}

export function quarantined({id}) {
  const path = encodeURIComponent(id), then = link('quarantine');
  return [
    panel(null, () => get(`quarantine/${path}`), entry => [
      h('h2', {}, text(entry.subject, 200) ?? '(no subject)'),
      facts([
        ['From', text(entry.author, 200)], ['Envelope sender', sender(entry.sender)], ['To', text(entry.recipients.join(', '), 600)], ['Reason', reason(entry)],
        ['Received', [time(entry.receivedAt), ' on ', text(entry.node), '; ', h('a', {href: link('message', {id: entry.id})}, 'time line')]], ['Kept until', time(entry.expires)],
      ]),
      entry.heldBy && h('p', {}, 'It may have been released or deleted already. A release moves it to the queue, where it stays held.'),
      h('div', {class: 'row'}, release(entry, then), teaching(entry.id), senderEntries(address(entry), entry.tenant),
        change('Delete', 'delete', 'administrator', entry, {then, tone: 'danger', explanation: 'Deletes the message and tells nobody. This cannot be undone, unless the message is on another node.'})),
    ]),
    may('help-desk') && panel('Content', () => get(`quarantine/${path}/preview`), preview),
    panel(null, () => get(`explain/${path}`).catch(withoutHistory), ({events}) => events[0]?.score != null && scoreSheet(events[0])),
  ];
}

const preview = content => [
  h('p', {class: 'soft'}, 'Only the text is shown. Pictures are not loaded, and links do not work.'),
  h('pre', {tabindex: 0}, visible(content.text, 70000), content.isCut && '\n…'),
  content.links.length > 0 && [h('h3', {}, 'Links'), plainTable([['Shown as', each => text(each.shown) ?? '(no text)'], ['Leads to', each => h('code', {}, exact(each.target, 300))]], content.links)],
  h('h3', {}, 'Parts'),
  plainTable([['Type', part => ['· '.repeat(part.depth), text(part.type, 80)], 'short'], ['Name', part => text(part.name)], ['Size', part => part.sizeOctets > 0 && size(part.sizeOctets), 'number']], content.parts),
  h('details', {}, h('summary', {}, 'Header'), h('pre', {tabindex: 0}, visible(content.header, 70000))),
];
