// One event in the story of a message, as sentences. Its other fields are behind "Details".
import {h, text, time} from './dom.js';
import {plain, user} from './page.js';

const titles = {reception: 'Accepted', rejection: 'Refused', delivery: 'Delivered', relayed: 'Delivered', deferral: 'Deferred', bounce: 'Bounced', expiration: 'Expired', hold: 'Held',
  release: 'Released', deletion: 'Deleted', amendment: 'Changed', handover: 'Moved to another node', filter: 'Checked for another server', dsn: 'Report sent',
  feedback: 'Complaint', asyncBounce: 'Bounced later'};
const shownElsewhere = ['at', 'kind', 'id', 'member', 'reply', 'from', 'header_from', 'subject', 'message_id', 'size', 'score', 'findings', 'decision', 'authentication', 'not_checked',
  'rcpt_to', 'session', 'fingerprints', 'copies', 'copy_of', 'recipients', 'age_ms', 'reason', 'by', 'paths', 'counts'];

const list = value => [value ?? []].flat().join(', ');
const recipients = event => list(event.rcpt_to ?? event.to) || 'the recipient';
const server = event => event.host ?? event.peer ?? 'the next server';
const author = name => !name ? 'The node' : name.startsWith('operator:') ? (user.tenant ? 'Your provider' : 'An operator') : name === 'recipient' ? 'The recipient'
  : name === 'quarantine' ? 'The quarantine' : name.replace(/^web:/, '');
const why = event => event.reason ? ` Reason: ${event.reason}.` : '';
const actions = {tag: 'The filter marked it as spam.', discard: 'The filter discarded it.'};

function right({right = ''}) {
  const [kind, name] = right.split(/ (.*)/s);
  return {account: `It logged in as ${name}.`, network: 'That is one of our own networks.', certificate: 'It had a certificate that may relay.'}[kind] ?? '';
}

const sentences = {
  reception: event => [
    event.client ? `${event.client_name ?? event.client} sent it for ${recipients(event)}, ${event.tls ? 'with' : 'without'} encryption. ${right(event)}`
      : event.side && !event.listener ? `It arrived for ${recipients(event)} from another domain of this provider.`
      : event.copy_of ? `It was queued for ${recipients(event)}, as a new message.` : `The node wrote it for ${recipients(event)}.`,
    event.held_by === 'quarantine' ? `It went to quarantine.${why(event)}` : event.held_by ? `It was held by ${event.held_by}.${why(event)}` : actions[event.action],
  ].filter(Boolean).join(' '),
  rejection: event => `The node refused it from ${event.client ?? 'its client'}.${why(event)}`,
  delivery: event => `${server(event)} accepted it for ${recipients(event)}.`,
  relayed: event => `${server(event)} accepted it for ${recipients(event)}.`,
  deferral: event => `The delivery to ${recipients(event)} failed for now, and the node will try again.`,
  bounce: event => event.by ? `${author(event.by)} returned it to its sender.${why(event)}` : `The delivery to ${recipients(event)} failed for good.`,
  expiration: event => `The node has given up on ${recipients(event)}, because all attempts failed.`,
  hold: event => `${author(event.by)} held it.${why(event)}`,
  release: event => `${author(event.by)} released it${event.to ? ` for ${recipients(event)}` : ''}.${why(event)}`,
  deletion: event => `${author(event.by)} deleted it${event.to ? ` for ${recipients(event)}` : ''}.${why(event)}`,
  amendment: event => `${author(event.by)} changed it.${why(event)}`,
  handover: () => 'Its node has left the cluster, and another one delivers it.',
  dsn: () => 'The node sent a delivery report to the sender.',
  feedback: event => `${recipients(event)} reported it as spam.`,
};

export function step(event) {
  const details = Object.entries(event).filter(([name]) => !shownElsewhere.includes(name));
  return h('li', {},
    h('b', {}, titles[event.kind] ?? event.kind), ' ', h('span', {class: 'soft'}, time(event.at), event.member && [' on ', text(event.member)]),
    h('p', {}, text(plain(Object.hasOwn(sentences, event.kind) ? sentences[event.kind](event) : why(event)), 900)),
    event.reply && h('p', {}, h('code', {}, text(plain(event.reply), 600))),
    details.length > 0 && h('details', {class: 'soft'}, h('summary', {}, 'Details'),
      details.map(([name, value]) => h('div', {}, `${name.replaceAll('_', ' ')}: `, text(plain(list(value)), 300)))));
}
