// Tenants, domains, accounts and the other objects. The lists and the forms follow from the node's description of each kind.
import {advice, badge, count, h, table, text, time} from './dom.js';
import {action, choice, field, get, link, panel, plain, searchForm, send, tenantField, user, usualReason} from './page.js';
import {changes} from './changes.js';
import {resets} from './logins.js';
import {encoded, readable} from './names.js';
import {newSelector} from './records.js';
import {usage} from './usage.js';
import {label} from './wording.js';

const titles = {
  ...!user.tenant && {tenant: 'Tenants'}, domain: 'Domains', account: 'Accounts', key: 'DKIM keys', entry: 'Allow and block', mailing: 'Mailings', webhook: 'Webhooks', token: 'Tokens',
  ...!user.tenant && {source: 'Source addresses', usage: 'Usage'}, changes: 'Changes',
};
const nouns = {key: 'DKIM key', source: 'source address'};
/** These secrets are for imports, or have a dialog of their own. */
const hidden = ['verifier', 'digest', 'totp', ...user.tenant ? ['passwordHash'] : []];
/** The list of domains has these columns. The form folds the provider's other fields away while they are empty. */
const mainDomainFields = ['accepts', 'recipients', 'aliases', 'catchAll', 'aliasOf', 'route', 'verify', 'ldap', 'pool', 'digest'];

export function customers(given) {
  const kind = Object.hasOwn(titles, given.kind) ? given.kind : Object.keys(titles)[0];
  const tabs = h('nav', {class: 'tabs', 'aria-label': 'Kinds'}, Object.entries(titles).map(([each, title]) =>
    h('a', {href: link('customers', {kind: each, tenant: each !== 'source' && given.tenant}), 'aria-current': each === kind && 'page'}, title)));
  if (kind === 'usage') return [tabs, usage(given)];
  if (kind === 'changes') return [tabs, panel(null, () => get('customers/changes', {before: given.before}), changes)];
  async function load() {
    const outline = (await get('customers/kinds')).find(each => each.kind === kind);
    const [page, deliveries] = await Promise.all([
      get(outline.path, {match: ['domain', 'key'].includes(kind) ? encoded(given.match) : given.match, tenant: given.tenant, cursor: given.cursor, origin: 'all'}),
      kind === 'webhook' && get('customers/deliveries')]);
    return {outline, page, deliveries, unanswered: deliveries.unanswered};
  }
  return [
    tabs,
    searchForm('customers', h('input', {type: 'hidden', name: 'kind', value: kind}), field('Part of the name', 'match', given.match), kind !== 'source' && tenantField(given)),
    panel(titles[kind], load, data => list(data, given)),
  ];
}

function list({outline, page, deliveries}, given) {
  const {kind} = outline, role = kind === 'entry' ? 'help-desk' : 'administrator', isFixed = user.tenant && kind === 'domain';
  const name = item => kind === 'tenant' ? h('a', {href: link('customers', {kind: 'domain', tenant: item.name})}, item.name)
    : kind === 'domain' ? h('a', {href: link('domain', {name: item.name})}, text(item.name, 200)) : text(item.name, 200);
  return [
    h('div', {class: 'row'}, !isFixed && editing(outline, role, {tenant: kind === 'tenant' ? undefined : given.tenant, ...kind === 'key' && {use: 'next', whenPublished: true}}), h('span', {class: 'soft'}, kind === 'domain' ? ['Open a domain for its DNS records, recipients and spam filter.', isFixed && ' To add a domain, ask your provider.'] : plain(outline.summary))),
    table([
      ['Name', name], ['Tenant', item => !user.tenant && kind !== 'tenant' && text(item.tenant)],
      ...outline.fields.filter(each => each.access !== 'secret' && (kind !== 'domain' || mainDomainFields.includes(each.name)))
        .map(each => [label(each.name), item => shown(item[each.name], each), each.form === 'number' && 'number']),
      ['Proof', proof],
      ['Deliveries', item => deliveries && delivery(deliveries.webhooks[`${item.tenant ?? ''}/${item.name}`])],
      ['Changed', item => item.changedAt && time(item.changedAt)],
      ['File', item => item.file && text(item.file, 200)],
      ['Action', item => item.origin ? h('span', {class: 'soft'}, item.origin === 'order' ? 'an order of the operator' : 'in the configuration')
        : !isFixed && [editing(outline, role, item), kind === 'account' && resets(item), removing(outline, role, item)], 'short'],
    ], page.items, given.match ? 'Nothing was found.' : 'There are none yet.'),
    page.next && h('p', {}, h('a', {href: link('customers', {...given, cursor: page.next})}, 'Next page')),
  ];
}

function shown(value, {name, form}) {
  if (value == null) return null;
  if (name === 'record') return h('code', {class: 'record'}, value);
  if (form === 'flag') return 'yes';
  if (form === 'number') return count(value);
  const items = form === 'table' ? Object.keys(value) : [value].flat();
  return [text(items.slice(0, 3).join(', '), 100), items.length > 3 && h('span', {class: 'soft'}, ` and ${count(items.length - 3)} more`)];
}

const proof = item => item.proof && (item.proof === 'pending' ? badge('not proved', 'warn') : user.tenant ? badge('proved', 'good') : text(item.proof));

const delivery = state => state?.failure ? [badge('fails', 'bad'), ` ${count(state.waiting)} waiting: `, text(state.failure)]
  : state?.dropped ? badge(`${count(state.dropped)} dropped`, 'warn') : badge('no failure', 'good');

function editing(outline, role, item) {
  const {kind} = outline, isNew = !item.name, noun = nouns[kind] ?? kind;
  const fields = outline.fields.filter(each => each.access !== 'shown' && !(each.access === 'secret' && hidden.includes(each.name))
    && !(user.tenant && each.access === 'provider') && (isNew || !['privateKey', 'algorithm'].includes(each.name))
    && (each.name !== 'locked' || item.locked));
  const isFolded = ({name, access}) => kind === 'domain' && ['provider', 'secret'].includes(access) && !mainDomainFields.includes(name) && item[name] == null;
  const inputs = some => some.map(each => input(each, item[each.name], isNew));
  return action(isNew ? `Add ${noun}` : 'Edit', role, {
    about: item.name, usualReason, confirmation: isNew ? 'Add' : 'Save', tone: isNew ? 'primary' : null, explanation: 'The change applies on all nodes within a second.',
    fields: () => [
      isNew && nameFields(outline), isNew && !user.tenant && !['tenant', 'source', 'key'].includes(kind) && field('Tenant (empty: the provider)', 'tenant', item.tenant),
      inputs(fields.filter(each => !isFolded(each))),
      fields.some(isFolded) && h('details', {}, h('summary', {}, 'More fields'), h('div', {class: 'stack'}, inputs(fields.filter(isFolded)))),
    ],
    async run(values, data) {
      const body = {tenant: item.tenant, version: item.version ?? 0};
      if (isNew) body.tenant = values.tenant?.trim() || undefined;
      for (const each of fields) body[each.name] = read(each, data);
      const saved = await send('PUT', `${outline.path}/${encodeURIComponent(item.name ?? newName(kind, values))}`, {reason: values.reason}, body);
      if (saved.secret) showSecret(saved);
      if (saved.warning) return `Saved. Warning: ${saved.warning}.`;
      return saved.record && isNew ? 'Added. Publish the TXT record under the name of the key.' : `Saved: ${saved.name}.`;
    },
  });
}

const nameFields = ({kind, naming}) => kind === 'entry' ? [
  choice('Action', 'verb', [['allow', 'Allow, if SPF or DKIM proves the sender'], ['block', 'Block']]),
  field('Sender: an address or a domain', 'sender', '', {required: true}), field('Only for this recipient or domain (optional)', 'recipient'),
] : kind === 'key' ? [field('Domain', 'domain', '', {required: true}), field('Selector', 'selector', newSelector(), {required: true})]
  : field(`Name: ${plain(naming)}`, 'objectName', '', {required: true, literal: true});

const newName = (kind, values) => kind === 'entry' ? `${values.verb} ${values.sender.trim()}${values.recipient.trim() && ` to ${values.recipient.trim()}`}`
  : kind === 'key' ? `${values.selector.trim()}._domainkey.${values.domain.trim()}` : values.objectName.trim();

function input({name, form, help, choices, access}, value, isNew) {
  const hint = h('small', {}, advice(plain(help)), form === 'list' && !choices && ' One on each line.', form === 'table' && ` One on each line, such as ${name === 'routes' ? 'anna: new.example.org' : 'info: anna, bob'}`,
    access === 'secret' && !isNew && ' Empty keeps the present one.');
  const box = (title, more) => h('label', {class: 'check'}, h('input', {type: 'checkbox', name, ...more}), title);
  if (form === 'flag') return box(h('span', {}, h('b', {}, label(name)), ' ', hint), {checked: value});
  if (form === 'list' && choices) return h('fieldset', {}, h('legend', {}, h('b', {}, label(name)), ' ', hint), choices.map(each => box(each, {value: each, checked: value?.includes(each) ?? false})));
  const lines = form === 'table' ? Object.entries(value ?? {}).map(([key, targets]) => `${key}: ${targets}`) : [value ?? []].flat();
  const control = choices ? h('select', {name}, ['', ...choices].map(each => h('option', {value: each, selected: each === value}, each || 'default')))
    : ['list', 'table'].includes(form) || name === 'privateKey' ? h('textarea', {name, rows: Math.min(8, lines.length + 2), spellcheck: 'false'}, (name === 'senders' ? lines.map(readable) : lines).join('\n'))
    : h('input', {name, value, type: form === 'number' ? 'number' : access === 'secret' ? 'password' : 'text', min: form === 'number' && 0, autocomplete: access === 'secret' ? 'new-password' : 'off'});
  return h('label', {}, h('b', {}, label(name)), control, hint);
}

function read({name, form, choices, access}, data) {
  if (form === 'flag') return data.has(name);
  if (form === 'list' && choices) return data.getAll(name);
  const written = access === 'secret' ? data.get(name) : data.get(name).trim();
  if (!written) return undefined;
  if (form === 'list') return written.split(/[\s,;]+/).filter(Boolean);
  if (form !== 'table') return form === 'number' ? Number(written) : written;
  const targets = new Map();
  for (const line of written.split('\n').filter(each => each.trim())) {
    const [, key, rest] = line.match(/^\s*([^\s:]*)[\s:]*(.*)/s);
    targets.set(key, [targets.get(key), rest.trim().replace(/\s+/g, ' ')].filter(Boolean).join(', '));
  }
  return Object.fromEntries(targets);
}

function showSecret({name, secret}) {
  const dialog = h('dialog', {'aria-labelledby': 'secret-title', onclose: () => dialog.remove()}, h('form', {class: 'stack', method: 'dialog'},
    h('h2', {id: 'secret-title'}, 'The secret of ', text(name)), h('p', {}, 'Copy it now. It is not shown again.'), h('code', {class: 'record'}, secret), h('button', {class: 'primary'}, 'Done')));
  document.body.append(dialog);
  setTimeout(() => dialog.showModal());
}

const consequences = {
  domain: 'All nodes refuse its mail, and hold the mail that is queued for it. Its DKIM keys are removed too.',
  key: 'Mail is no longer signed with it. This cannot be undone.', account: 'It can no longer log in, and its tokens are removed.',
};

const removing = ({kind, path}, role, item) => action('Remove', role, {
  about: item.name, tone: 'danger', usualReason, explanation: consequences[kind] ?? 'Removes it on all nodes.',
  fields: () => kind === 'tenant' && h('label', {class: 'check'}, h('input', {type: 'checkbox', name: 'all', value: 'true'}), 'Also remove its domains, accounts and keys'),
  run: ({reason, all}) => send('DELETE', `${path}/${encodeURIComponent(item.name)}`, {reason, all, tenant: item.tenant, version: item.version}).then(() => `Removed: ${item.name}.`),
});
