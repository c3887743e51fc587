// The recipients and the aliases of a domain, as rows.
import { count, empty, fill, h, plainTable, text } from './dom.js';
import { readable } from './names.js';
import { action, choice, field, usualReason } from './page.js';

const rowsMost = 200;
const addressInput = { required: true, literal: true };
const words = (written) => written.split(/[\s,;]+/).filter(Boolean);
const accepting = [['', 'Known addresses, if any (default)'], ['listed', 'Only the known addresses'], [
  'any',
  'Every address',
], ['none', 'No mail']];

export function recipients(domain, change) {
  const full = (name) => readable(name.includes('@') ? name : `${name}@${domain.name}`);
  const isSame = (one, other) => full(one).toLowerCase() === full(other).toLowerCase();
  const button = (title, edit, options) =>
    !domain.origin && action(title, 'administrator', {
      usualReason,
      ...options,
      run: (values) => change((present) => edit(values, present), values.reason),
    });
  const tools = { full, isSame, button };
  return [
    domain.origin && empty('This domain is in the configuration of the provider, so it cannot be changed here.'),
    domain.aliasOf && h('p', {}, 'Mail goes to the same name at ', text(domain.aliasOf), '.'),
    mailboxes(domain, tools),
    aliases(domain, tools),
    others(domain, tools),
  ];
}

function mailboxes(domain, { full, isSame, button }) {
  function add({ names }, { recipients = [] }) {
    for (const name of words(names)) if (!recipients.some((each) => isSame(each, name))) recipients.push(name);
    return { recipients };
  }
  const remove = (name) =>
    button('Remove', (_, { recipients = [] }) => ({ recipients: recipients.filter((each) => each !== name) }), {
      about: full(name),
      tone: 'danger',
      explanation: 'The address then counts as unknown. Its mailbox is not deleted.',
    });
  return [
    heading(
      'Recipients',
      button('Add recipients', add, {
        tone: 'primary',
        explanation: 'Each needs a mailbox on your mail server.',
        fields: () => field('Names or addresses, with commas between them', 'names', '', addressInput),
      }),
    ),
    rows(
      'recipients',
      [['Address', (name) => text(full(name))], ['Action', remove, 'end']],
      domain.recipients ?? [],
      full,
    ),
  ];
}

function aliases(domain, { full, isSame, button }) {
  const targets = (name) => words(domain.aliases[name]).map(full).join(', ');
  const targetField = (value) => field('Goes to: addresses, with commas between them', 'targets', value, addressInput);
  const row = (name, written) => ({ aliases: { [name]: written && words(written).join(', ') } });
  function add(values, present) {
    const name = values.alias.trim();
    if (Object.keys(present.aliases ?? {}).some((each) => isSame(each, name))) {
      throw new Error('This alias exists already.');
    }
    return row(name, values.targets);
  }
  const buttons = (name) => [
    button('Edit', (values) => row(name, values.targets), {
      about: full(name),
      confirmation: 'Save',
      fields: () => targetField(targets(name)),
    }),
    button('Remove', () => row(name, null), {
      about: full(name),
      tone: 'danger',
      explanation: 'Its mail is no longer forwarded.',
    }),
  ];
  const columns = [['Alias', (name) => text(full(name))], ['Goes to', (name) => text(targets(name), 400)], [
    'Action',
    buttons,
    'end',
  ]];
  return h(
    'section',
    { class: 'part' },
    heading(
      'Aliases',
      button('Add alias', add, {
        tone: 'primary',
        explanation: 'An alias forwards its mail to other addresses.',
        fields: () => [field('Name, such as info', 'alias', '', addressInput), targetField()],
      }),
    ),
    rows('aliases', columns, Object.keys(domain.aliases ?? {}), (name) => `${full(name)} ${targets(name)}`),
  );
}

function others(domain, { full, button }) {
  const catchAll = (domain.catchAll ?? []).map(full).join(', ');
  const fate = domain.accepts === 'none'
    ? 'This domain accepts no mail at all.'
    : catchAll
    ? `Their mail goes to ${catchAll}.`
    : `Their mail is ${domain.accepts === 'any' ? 'passed on to your mail server' : 'refused'}.`;
  return h(
    'section',
    { class: 'part' },
    heading(
      'Unknown addresses (catch-all)',
      button('Change', (values) => ({ accepts: values.accepts || null, catchAll: words(values.catchAll) }), {
        about: domain.name,
        explanation: 'Recipients and aliases are known addresses. With a catch-all, every address counts as known.',
        confirmation: 'Save',
        fields: () => [
          choice('Accept', 'accepts', accepting, domain.accepts),
          field('Catch-all: mail for unknown addresses goes to (optional)', 'catchAll', catchAll, { literal: true }),
        ],
      }),
    ),
    h('p', {}, text(fate, 400)),
  );
}

const heading = (title, button) => h('div', { class: 'row spread' }, h('h3', {}, title), button);

/** A domain can have 20,000 of them. */
function rows(noun, columns, names, searched) {
  const list = h('div'), sorted = names.toSorted();
  function draw(wanted) {
    const found = sorted.filter((name) => !wanted || searched(name).toLowerCase().includes(wanted));
    return fill(
      list,
      plainTable(columns, found.slice(0, rowsMost), wanted ? 'Nothing was found.' : `No ${noun} are listed here.`),
      found.length > rowsMost && empty(`These are the first ${rowsMost} of ${count(found.length)}.`),
    );
  }
  const search = h('input', { type: 'search', oninput: () => draw(search.value.trim().toLowerCase()) });
  return [names.length > 10 && h('label', {}, `Search the ${noun}`, search), draw('')];
}
