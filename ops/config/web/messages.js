// The search, held mail, and the story of one message.
import {advice, badge, facts, fill, h, plainTable, plural, points, sender, size, table, text, time} from './dom.js';
import {action, field, get, link, missing, panel, plain, post, searchForm, teaching, tenantField, unconfirmed, user} from './page.js';
import {bounceCauses} from './causes.js';
import {mailingActions, mailingOrders, mailingState} from './mailings.js';
import {encoded} from './names.js';
import {bar} from './plots.js';
import {senderEntries} from './orders.js';
import {step} from './timeline.js';

const tones = {delivered: 'good', released: 'good', refused: 'bad', bounced: 'bad', deferred: 'warn', held: 'warn', quarantined: 'warn'};
const endings = {delivery: 'delivered', relayed: 'delivered', bounce: 'bounced', expiration: 'bounced', deletion: 'deleted'};
const pageSize = 50;

export function search(given) {
  const moment = local => Number.isNaN(Date.parse(local)) ? null : new Date(local).toISOString();
  const wanted = {...given, since: moment(given.since), until: moment(given.until)};
  const [status, list] = [h('p', {role: 'status', class: 'soft'}, 'Searching…'), h('div')];
  const section = h('section', {class: 'card', 'aria-busy': 'true'}, status, list);
  const rows = [];

  // Each request searches for a moment, so the first results appear at once.
  async function find(cursor) {
    const shownBefore = rows.length, goal = shownBefore + pageSize;
    // Drawing the list removes the element that had the focus.
    function keepFocus() {
      if (!shownBefore || document.activeElement !== document.body) return;
      const target = list.querySelectorAll('tbody tr')[shownBefore] ?? status;
      target.tabIndex = -1;
      target.focus();
    }
    try {
      do {
        const page = await get('messages', {...wanted, cursor});
        cursor = page.next;
        rows.push(...page.messages);
        // The page shows an international domain in Unicode, but most mail has it in ASCII.
        if (!cursor && !rows.length && encoded(wanted.text) !== wanted.text) {
          wanted.text = encoded(wanted.text);
          return find();
        }
        const isPaused = cursor && rows.length >= goal;
        fill(status, !cursor ? `${plural(rows.length, 'result')}; ${Object.keys(page.unanswered ?? {}).length ? 'not all nodes were searched' : 'the search is complete'}.` : [isPaused ? 'Searched' : 'Searching,', ' back to ', time(page.searchedTo), `: ${plural(rows.length, 'result')}.`]);
        fill(list, missing(page.unanswered), rows.length > 0 && results(rows), isPaused && h('button', {onclick(event) { event.target.remove(); find(cursor); }}, 'Show older'));
        if (rows.length > shownBefore || !cursor) keepFocus();
        section.removeAttribute('aria-busy');
      } while (cursor && rows.length < goal && section.isConnected);
    } catch (error) {
      fill(status, h('span', {class: 'bad'}, advice(error.message)));
      keepFocus();
      section.removeAttribute('aria-busy');
    }
  }
  find();
  return [
    searchForm('messages', field('Any text, id or Message-ID', 'text', given.text, {wide: true}), field('Sender', 'sender', given.sender),
      field('Recipient', 'recipient', given.recipient), field('Subject', 'subject', given.subject), tenantField(given),
      field('Since', 'since', given.since, {type: 'datetime-local'}), field('Until', 'until', given.until, {type: 'datetime-local'}),
      h('label', {class: 'check'}, h('input', {type: 'checkbox', name: 'refused', value: 'true', checked: given.refused === 'true'}), 'Only refusals')),
    section,
  ];
}

const results = rows => table([
  ['Time', row => time(row.at)], ['State', row => row.isTagged && row.state === 'delivered' ? [badge('marked as spam', 'warn'), h('div', {class: 'soft'}, 'probably in Junk')] : badge(row.state, tones[row.state])],
  ['From', row => [sender(row.sender, 60), h('div', {class: 'soft'}, text(row.client))]],
  ['To', row => text(row.recipients.join(', '), 80)],
  ['Message', row => [row.id && h('a', {href: link('message', {id: row.id})}, text(row.subject, 100) ?? row.id),
    row.state !== 'delivered' && h('div', {class: row.id && 'soft'}, text(plain(row.reply)))]],
  ['Score', row => row.score && points(row.score), 'number'], ['Node', row => text(row.node), 'short'],
], rows);

export const held = () => panel(null, () => get('overview/held'), ({total, messages}) => [
  h('p', {}, `${plural(total, 'message')} held by the filter or a milter.`, total > 0 && ' Open a message to release or delete it.'),
  total > messages.length && h('p', {class: 'soft'}, advice(`Only ${messages.length} are shown. To list all, run \`chappe queue ls --state held\` on each node.`)),
  messages.length > 0 && results(messages),
]);

export const message = ({id}) => panel(null, () => explain(id), story);

/** Mail released from quarantine is a new message. Its subject is in the history of the original, and its delivery is not. */
async function explain(id) {
  const own = await get(`explain/${encodeURIComponent(id)}`), first = own.events[0] ?? {};
  const original = first.listener === 'quarantine' && first.copy_of && await get(`explain/${first.copy_of}`).catch(() => null);
  const copies = own.events.filter(event => event.kind === 'release').flatMap(event => event.copies ?? []).slice(0, 10);
  const released = (await Promise.all(copies.map(copy => get(`explain/${copy}`).catch(() => null)))).filter(Boolean);
  const orders = own.entry?.mailing && first.mailing && await mailingOrders(first.tenant);
  return {...own, released, orders, header: original?.events?.[0] ?? first};
}

function story({id, entry, events, queuedOn, header, released, orders}) {
  const first = events[0] ?? {}, copies = events.flatMap(event => [event.copies ?? [], event.copy_of ?? []]).flat();
  const isQuarantined = first.held_by === 'quarantine' && !events.some(event => event.remaining === 0);
  // The filter remembers only incoming mail for teaching, and allow and block entries apply only to that.
  const isScored = first.score != null, isIncoming = !first.direction;
  const judge = first.judged_for === '*' ? undefined : first.judged_for ?? first.tenant;
  const all = [...events, ...released.flatMap(copy => copy.events.slice(1))].sort((one, other) => Date.parse(one.at) - Date.parse(other.at));
  return [
    bounceCauses(all),
    h('h2', {}, text(header.subject, 200) ?? id),
    h('p', {}, outcome(entry ?? released.find(copy => copy.entry)?.entry, all, isQuarantined), isQuarantined && [' ', h('a', {href: link('quarantined', {id})}, 'Look at it, or release it.')]),
    facts([
      ['From', text(header.header_from)], ['Envelope sender', sender(first.from)], ['To', text([first.to ?? []].flat().join(', '), 600)],
      ['Client', text([first.client, first.client_name, first.account && `account ${first.account}`].filter(Boolean).join(', '))],
      ['Tenant', !user.tenant && text(first.tenant)], ['Received by', text(first.received_by?.join(', ').replace('*', 'the provider'))],
      ['Mailing', first.mailing && [text(first.mailing), ' ', orders && mailingState(orders, first.mailing, first.tenant)]], ['Kind', text(first.mailing_kind)],
      ['Message-ID', text(header.message_id)], ['Id', h('code', {}, id)], ['Size', first.size && size(first.size)], ['Queued on', text(queuedOn)],
      [first.copy_of ? 'Copy of' : 'Copies', copies.length > 0 && copies.map(copy => [h('a', {href: link('message', {id: copy})}, h('code', {}, copy)), ' '])],
    ]),
    h('div', {class: 'row'}, entry && changes(id, entry), orders && mailingActions(orders, first.mailing, first.tenant),
      isScored && [(isIncoming || isQuarantined) && teaching(id), isIncoming && first.from && senderEntries(first.from, judge)]),
    isScored && scoreSheet(first),
    h('h3', {}, 'Time line'), h('ol', {class: 'timeline'}, all.map(step)),
  ];
}

function outcome(entry, events, isQuarantined) {
  const last = events.at(-1) ?? {};
  if (isQuarantined) return [badge('quarantined', 'warn'), ' Reason: ', text(events[0].reason), '.'];
  if (last.kind === 'rejection') return [badge('refused', 'bad'), ' ', text(last.reply, 400)];
  if (!entry) {
    const ends = new Set(events.map(event => endings[event.kind]).filter(Boolean));
    const junk = [badge('marked as spam', 'warn'), ' It was delivered with a spam mark, so it is probably in the Junk folder. '];
    return ends.size ? [...ends].map(state => state === 'delivered' && events[0].action === 'tag' ? junk : [badge(state, tones[state]), ' ']) : 'It is not in the queue.';
  }
  if (entry.hold) return [badge('held', 'warn'), ' ', [entry.hold, ...entry.otherHolds ?? []].map(hold => ['By ', text(plain(hold.by), 40), ': ', text(plain(hold.reason), 400), '. '])];
  const cause = entry.obstacle ?? entry.recipients.find(each => each.state === 'waiting')?.lastReply;
  return [entry.isScheduled ? badge('scheduled') : badge(entry.state, 'warn'), entry.nextAttempt && [' The next attempt is at ', time(entry.nextAttempt), '.'], cause && [' Cause: ', text(plain(cause), 400)]];
}

function changes(id, entry) {
  const change = (label, verb, role, explanation, tone) => (!user.tenant || ['retry', 'delete'].includes(verb)) && action(label, role, {explanation, tone, async run({reason}) {
    const result = await post(`messages/${id}/${verb}`, {reason});
    if (!result.changed) throw new Error('Nothing was changed. The message is being delivered or is gone, or its node is down or cut off.');
    return 'Done.' + unconfirmed(result);
  }});
  return [
    entry.hold ? change('Release', 'release', 'administrator', 'Ends the first hold of the message.')
      : [change('Retry now', 'retry', 'help-desk', 'Makes the next attempt at once.'), change('Hold', 'hold', 'administrator', 'Keeps the message in the queue until somebody releases it.')],
    change('Bounce', 'bounce', 'administrator', 'Returns the message to its sender. This cannot be undone.', 'danger'),
    change('Delete', 'delete', 'administrator', 'Deletes the message and tells nobody. This cannot be undone, unless the message is on another node.', 'danger'),
  ];
}

/** Each bar begins where the one before it ends, so the last ends at the score. */
export function scoreSheet(event) {
  let sum = 0;
  const rows = (event.findings ?? []).map(line => {
    const [, name, weight, evidence] = line.match(/^(\S+) (\S+): (.*)$/s) ?? [, '', 0, line];
    return {name, evidence, weight: Number(weight), from: sum, to: sum += Number(weight)};
  });
  const ends = [0, ...rows.map(row => row.to)], [lowest, highest] = [Math.min(...ends), Math.max(...ends)];
  rows.push({name: h('b', {}, 'Score'), weight: Number(event.score), from: 0, to: sum, tone: 'accent'});
  const lines = (title, some) => some?.length > 0 && [title, h('ul', {class: 'plain'}, some.map(line => h('li', {}, text(plain(line), 400))))];
  return [
    h('h3', {}, 'What the filter found'),
    event.decision?.length > 0 && facts([lines('Decision', event.decision)]),
    rows.length === 1 ? h('p', {}, `Nothing. The score is ${points(event.score)}.`) : plainTable([
      ['Finding', row => row.name, 'short'], ['Points', row => row.weight.toFixed(2), 'number'],
      ['Sum', row => bar([[row.from, row.to, row.tone ?? (row.weight > 0 ? 'bad' : 'good')]], lowest, highest, {mark: 0}), 'graph'],
      ['Evidence', row => text(plain(row.evidence), 300)],
    ], rows),
    facts([lines('Authentication', event.authentication), lines('Not checked', event.not_checked)].filter(Boolean)),
  ];
}
