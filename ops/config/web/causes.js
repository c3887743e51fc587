// Why a message has bounced, and what its sender can do.
import { count, empty, h, text } from './dom.js';
import { plain, user } from './page.js';

const shownMost = 5;
const provider = user.tenant ? 'your provider' : 'an operator';
const causes = {
  'invalid-recipient': ['The address does not exist.', 'Check its spelling.'],
  'inactive-mailbox': ['The mailbox is no longer in use.', 'Ask the recipient for another address.'],
  'mailbox-full': ['The mailbox is full.', 'Send the message again later.'],
  'bad-domain': ['The domain does not exist, or accepts no mail.', 'Check the part after the @.'],
  'invalid-sender': ['The receiver does not accept the sender address.', 'Use an address that can receive mail.'],
  authentication: [
    'The receiver could not verify the sender.',
    'Check the SPF, DKIM and DMARC records of the sending domain.',
  ],
  'spam-block': ['The receiver blocks the sending server or domain.', 'Tell your provider.'],
  'spam-content': ['The receiver has judged the message to be spam.', 'Check its text and its links.'],
  content: ['The receiver does not accept the size or the content.', 'Try it without attachments.'],
  policy: ['A rule of the receiver forbids the message.'],
  routing: ['There is no way to the mail server of the recipient.'],
  connection: ['The mail server of the recipient could not be reached.'],
  expired: ['All attempts have failed, and the time for delivery is over.'],
};

function cause(event) {
  // The event of `queue bounce` names no author, and has the same class as a refusal by the receiver.
  const author = event.by ?? (!event.host && event.reply?.includes('Returned by the postmaster') && provider);
  const [what, remedy] = author
    ? [`It was returned by ${plain(author)}.`, event.reason]
    : causes[event.class] ?? (event.kind === 'expiration' ? causes.expired : ['The delivery has failed.']);
  const recipients = [event.rcpt_to ?? event.to ?? []].flat().join(', ');
  return h(
    'div',
    { class: 'cause' },
    h('p', {}, h('b', {}, text(what)), ' ', text(remedy, 400)),
    recipients && h('p', {}, 'Not delivered to ', text(recipients, 300)),
    event.reply && h('p', { class: 'soft' }, h('code', {}, text(plain(event.reply), 600))),
  );
}

export function bounceCauses(events) {
  const failures = events.filter((event) => ['bounce', 'expiration', 'asyncBounce'].includes(event.kind));
  return [
    failures.slice(0, shownMost).map(cause),
    failures.length > shownMost && empty(`The time line has ${count(failures.length - shownMost)} more.`),
  ];
}
