// A recipient's own page, behind the link in a digest. Opening it changes nothing, because virus scanners open links too.
import {empty, facts, fill, h, request, text, time, visible} from './dom.js';
import {phrasesIn} from './phrases.js';

const status = document.querySelector('[role=status]'), list = document.getElementById('messages');
const ask = more => request('digest', {token: location.hash.slice(1), ...more});
let say;

function speak(languages) {
  say = phrasesIn(languages);
  document.documentElement.lang = say.language;
  document.title = document.querySelector('h1').textContent = say.title;
  document.getElementById('intro').textContent = say.intro;
}

const failure = ({status}, change) => (change?.add ? {400: say.badSender, 409: say.listRefused} : {400: say.expired})[status] ?? say.failed;

async function show(change) {
  try {
    const page = await ask(change);
    if (!change && page.language) speak([page.language]);
    const result = change?.release ? (page.isHeld ? say.held : page.isReleased ? say.released : say.notReleased) : change ? say.saved : '';
    status.textContent = `${result} ${page.isComplete ? '' : say.incomplete}`.trim();
    fill(list, page.recipient && h('p', {}, h('b', {}, text(page.recipient))),
      page.messages.length ? page.messages.map(message => card(message, page)) : empty(page.recipient ? say.empty : say.emptyDigest), page.entries && entries(page.entries));
  } catch (error) {
    status.textContent = failure(error, change);
  }
  list.removeAttribute('aria-busy');
  // The button that had the focus is gone.
  if (change) status.focus();
}

function card(message, page) {
  const about = visible(message.subject, 100), content = h('div'), address = message.author.match(/(?:^|<)([^<>\s]+@[^<>\s]+)>?\s*$/)?.[1];
  const button = (label, onclick, tone) => h('button', {class: tone, 'aria-description': about, onclick}, label);
  const preview = () => ask({preview: message.id}).then(({preview}) => fill(content, h('p', {class: 'soft'}, say.onlyText), h('pre', {tabindex: 0}, visible(preview.text, 20000)),
    preview.parts.filter(part => part.name).map(part => h('p', {}, `${say.attachment} `, text(part.name)))), error => fill(content, failure(error)));
  return h('section', {class: 'card'},
    h('h2', {}, text(message.subject) ?? say.noSubject),
    facts([[say.from, text(message.author)], [say.received, time(message.receivedAt, say.language)], [say.reason, text(message.translatedReason ?? message.reason)], [say.kept, time(message.expires, say.language)]]),
    h('div', {class: 'row'}, button(say.release, () => show({release: message.id}), 'primary'), button(say.preview, preview),
      page.entries && address && ['allow', 'block'].map(kind => button(say[kind], () => show({add: `${kind} ${address}`})))),
    content);
}

function entries(texts) {
  function add(event) {
    event.preventDefault();
    show({add: `${event.submitter.value} ${new FormData(event.target).get('sender').trim()}`});
  }
  return h('section', {class: 'card'}, h('h2', {}, say.lists), h('p', {class: 'soft'}, say.listsHelp),
    h('ul', {class: 'plain ranking'}, texts.map(entry => h('li', {}, h('span', {}, entry.startsWith('allow') ? say.allowed : say.blocked, ' ', text(entry.slice(6))),
      h('button', {'aria-description': visible(entry), onclick: () => show({remove: entry})}, say.remove)))),
    h('form', {class: 'row', onsubmit: add}, h('label', {}, say.sender, h('input', {name: 'sender', required: true})), ['allow', 'block'].map(value => h('button', {value}, say[value]))));
}

speak(navigator.languages);
addEventListener('hashchange', () => show());
show();
