// The page behind the link in a digest. Opening it changes nothing, because virus scanners open links too.
import {empty, facts, fill, h, request, text, time, visible} from './dom.js';

const status = document.querySelector('[role=status]'), list = document.getElementById('messages');

async function show(release) {
  try {
    const page = await request('digest', {token: location.hash.slice(1), release});
    const result = !release ? '' : page.isHeld ? 'The message is released, but it also needs the approval of your administrator. ' : page.isReleased ? 'The message is on its way to you. ' : 'The message could not be released. ';
    status.textContent = result + (page.isComplete ? '' : 'Some messages cannot be listed now; try again later.');
    fill(list, page.messages.length ? page.messages.map(card) : empty('Nothing of this digest is in quarantine. A link works for 14 days.'));
  } catch (error) {
    status.textContent = error.message;
  }
  list.removeAttribute('aria-busy');
  // The button that had the focus is gone.
  if (release) status.focus();
}

const card = message => h('section', {class: 'card'},
  h('h2', {}, text(message.subject) ?? '(no subject)'),
  facts([['From', text(message.author)], ['Received', time(message.receivedAt)], ['Reason', text(message.reason)], ['Kept until', time(message.expires)]]),
  h('button', {class: 'primary', 'aria-description': visible(message.subject, 100), onclick: () => show(message.id)}, 'Release'));

addEventListener('hashchange', () => show());
show();
