// The DNS records of a domain with the results of their check, and the settings for a mail program.
import { badge, empty, facts, h, plainTable, text } from './dom.js';
import { link, may, notice, send, usualReason } from './page.js';
import { copyable } from './copy.js';

const states = {
  ok: ['correct', 'good'],
  missing: ['missing', 'warn'],
  wrong: ['wrong', 'bad'],
  unknown: ['not checked', 'soft'],
};
const purposes = {
  mx: 'Brings your incoming mail here. Add your recipients first, and then replace your other MX records.',
  spf: 'Allows our servers to send your mail. A domain has only one SPF record, so this replaces your present one.',
  dkim: 'Lets receivers check the signature on your mail.',
  dmarc: 'Tells receivers how to treat forged mail. Large receivers require it.',
};
const redraw = () => dispatchEvent(new Event('hashchange'));
const isGood = (record) => record.state === 'ok' && record.use !== 'next';

/** Another installation may create a key for the same domain in the same month. */
export function newSelector() {
  const month = new Date().toISOString().slice(0, 7).replace('-', '');
  return `s${month}-${crypto.getRandomValues(new Uint32Array(1))[0].toString(36)}`;
}

export function records({ records, domain }) {
  const keys = records.filter((each) => each.purpose === 'dkim');
  const isPending = domain.proof === 'pending';
  const isReady = records.every(isGood) && keys.length > 0 && !isPending;
  const blocks = (...wanted) =>
    records.filter((each) => wanted.includes(each.purpose)).map((each) => block(each, domain));
  return [
    h(
      'div',
      { class: 'row spread' },
      h(
        'p',
        { role: 'status' },
        isReady ? [badge('ready', 'good'), ' All records are correct.'] : [
          badge('not ready', 'warn'),
          ' Enter these records where you manage the DNS of your domain. A change can take some hours to appear.',
        ],
      ),
      h('button', { onclick: redraw }, 'Check again'),
    ),
    records[0].purpose !== 'mx' && empty('This domain only sends mail. To receive mail here, add recipients first.'),
    blocks('mx', 'spf', 'dkim'),
    !keys.length && section('DKIM', states.missing, empty('This domain has no key of its own yet.')),
    may('administrator') && !keys.some((each) => each.use === 'next') && keyButton(domain, keys[0]),
    blocks('dmarc'),
    isPending && domain.proofRecord &&
    section(
      'Ownership',
      ['not proved', 'warn'],
      empty(
        `The ${
          records[0].purpose === 'mx' ? 'MX' : 'DKIM'
        } record proves that the domain is yours. To prove it earlier, publish this one.`,
      ),
      entry('TXT', '@', [domain.proofRecord]),
    ),
  ];
}

const section = (title, state, ...content) =>
  h('section', { class: 'part' }, h('h3', {}, title, ' ', badge(...state)), content);

function block(record, domain) {
  const { purpose, state, found, use } = record;
  const host = record.name.slice(0, -domain.name.length - 1) || '@';
  const problem = record.problem ?? (state === 'unknown' && 'the DNS does not answer; try again later');
  const values = purpose === 'mx' ? record.values.map((each) => each.split(' ')[1]) : record.values;
  return section(
    use === 'next' ? 'DKIM, new key' : purpose.toUpperCase(),
    state === 'ok' && use === 'next' ? ['does not sign yet', 'warn'] : states[state],
    empty(state === 'ok' ? purposes[purpose].replace(/\. .*/, '.') : purposes[purpose]),
    use === 'next' &&
      empty(
        'Mail is not signed with this key before its record is published. Keep the record of an older key for a week after that.',
      ),
    problem && h('p', { class: 'bad' }, 'Problem: ', text(problem, 400), '.'),
    values.length > 0 && entry(purpose === 'mx' ? 'MX' : 'TXT', host, values),
    values[0]?.length > 255 && inParts(values[0]),
    state === 'wrong' && facts([['Found', found.map((each) => h('div', {}, h('code', {}, text(each, 500))))]]),
  );
}

/** A string of a TXT record has at most 255 characters. Not every DNS provider splits a longer one itself. */
const inParts = (value) =>
  h(
    'details',
    {},
    h('summary', {}, 'If your DNS provider says that it is too long'),
    copyable(value.match(/.{1,255}/g).map((each) => `"${each}"`).join(' '), 'TXT value in parts'),
  );

const entry = (type, host, values) =>
  facts([
    ['Type', type],
    [
      'Name',
      host === '@'
        ? [h('code', {}, '@'), h('span', { class: 'soft' }, ' (the domain itself)')]
        : copyable(host, 'Name'),
    ],
    ['Priority', type === 'MX' && '10'],
    [values.length > 1 ? 'One record for each' : 'Value', values.map((each) => copyable(each, `${type} value`))],
  ]);

/** It needs no confirmation, because the present key signs until the new record is published. */
function keyButton(domain, present) {
  async function create({ target }) {
    target.disabled = true;
    const key = { use: 'next', whenPublished: true, version: 0, algorithm: present?.values[0].match(/k=(\w+)/)[1] };
    try {
      await send('PUT', `keys/${newSelector()}._domainkey.${domain.name}`, { reason: usualReason }, key);
      notice('The key is created. It signs once you have published its record.');
      redraw();
    } catch (error) {
      notice(error.message);
      target.disabled = false;
    }
  }
  return h(
    'p',
    {},
    h('button', { class: !present && 'primary', onclick: create }, present ? 'Rotate key' : 'Create key'),
  );
}

const encryption = { starttls: 'STARTTLS', implicit: 'SSL/TLS', none: 'none' };

export const sending = ({ submission, domain }) =>
  !submission.length ? empty('Your provider offers no login for mail programs.') : [
    h('p', {}, 'Enter one of these as the outgoing server of your mail program.'),
    plainTable([['Server', (row) => copyable(row.host, 'Server')], ['Port', (row) => String(row.port)], [
      'Encryption',
      (row) => encryption[row.tls],
    ]], submission),
    h(
      'p',
      {},
      'Log in with the full name and the password of one of your ',
      h('a', { href: link('customers', { kind: 'account', tenant: domain.tenant }) }, 'accounts'),
      '.',
    ),
  ];
