// Orders for the whole cluster. They are signed here, in the form of Order.swift, and the key is sent nowhere.
import {h, visible} from './dom.js';
import {action, choice, field, get, post, user} from './page.js';

const entryKind = 19;
/** As in `OrderedTable`. */
const senderTable = {number: 1, name: 'senders'}, addressTable = {number: 3, name: 'source-addresses'};
/** As in OrderedEntries.swift. */
const removalSeconds = 3600;

const utf8 = text => [...new TextEncoder().encode(text)];
const fromBase64 = text => [...atob(text)].map(letter => letter.charCodeAt(0));
const toHex = octets => octets.map(octet => octet.toString(16).padStart(2, '0')).join('');
const varint = value => value < 128 ? [value] : [value % 128 + 128, ...varint(Math.floor(value / 128))];
const numberField = (field, value) => value ? [field << 3, ...varint(value)] : [];
const octetsField = (field, octets) => octets.length ? [field << 3 | 2, ...varint(octets.length), ...octets] : [];
const long = value => [7, 6, 5, 4, 3, 2, 1, 0].map(place => Math.floor(value / 256 ** place) % 256);
const part = octets => [...long(octets.length), ...octets];

/** The key stays in this tab until it is closed or reloaded, in a form that scripts cannot read. */
let signer;

async function readKey(file, cluster) {
  if (!crypto.subtle) throw new Error('The browser signs only on pages with HTTPS, or on localhost.');
  const seed = (await file.slice(0, 4096).text()).match(/^\s*operator\s+ed25519\s+([A-Za-z0-9+/]{43}=)\s*$/m)?.[1];
  if (!seed) throw new Error('This is not the operator’s key. `chappe init` wrote it to ~/.config/chappe/operator.key.');
  // RFC 8410 §7: PKCS #8 around the 32 octets.
  const wrapped = new Uint8Array([...fromBase64('MC4CAQAwBQYDK2VwBCIEIA=='), ...fromBase64(seed)]);
  const load = isExtractable => crypto.subtle.importKey('pkcs8', wrapped, 'Ed25519', isExtractable, ['sign']);
  const readable = await load(true).catch(() => { throw new Error('This browser cannot sign with Ed25519. Update it, or use the `chappe` command.'); });
  const name = toHex(fromBase64((await crypto.subtle.exportKey('jwk', readable)).x.replaceAll('-', '+').replaceAll('_', '/')));
  const row = (await get('cluster/operators')).keys.find(each => each.key === name);
  if (row ? !row.isObeyed : name !== cluster.operatorKey) throw new Error('This cluster does not accept this key.');
  return {key: await load(false), grants: name === cluster.operatorKey ? [] : fromBase64(row.grants)};
}

async function keyField() {
  if (signer || !(await get('cluster')).cluster) return null;
  return h('label', {}, 'The operator’s key file. The browser signs with it, and does not send it.', h('input', {type: 'file', name: 'key', required: true}));
}

async function orderEntry(table, entry, {reason, key}, seconds, isLifted = false) {
  const cluster = await get('cluster');
  if (!cluster.cluster) return post('orders', {kind: 'entry', subject: `${table.name} ${entry}`, isLifted, reason, seconds: seconds || undefined});
  signer ??= await readKey(key, cluster);
  const subject = [table.number, ...new Uint8Array(await crypto.subtle.digest('SHA-256', new Uint8Array(utf8(entry))))];
  const fields = [
    ...numberField(1, Math.max(Date.now(), (cluster.newestOrder ?? 0) + 1)), ...numberField(2, Number(isLifted)), ...octetsField(3, utf8(`web:${user.name}`)),
    ...octetsField(4, utf8(visible(reason.trim().replace(/\s+/g, ' '), 120))), ...octetsField(5, utf8(entry)), ...numberField(6, seconds && Date.now() + seconds * 1000),
  ];
  const clusterID = cluster.cluster.match(/../g).map(pair => parseInt(pair, 16));
  const signed = [...utf8('chappe order 1\0'), ...part(clusterID), ...long(entryKind), ...part(subject), ...part(fields)];
  const signature = new Uint8Array(await crypto.subtle.sign('Ed25519', signer.key, new Uint8Array(signed)));
  const order = [...fields, ...octetsField(7, [...signature, ...signer.grants]), ...numberField(8, entryKind), ...octetsField(9, subject)];
  return post('cluster/orders', {order: btoa(String.fromCharCode(...order)), reason});
}

/** An address or a domain, in the form of AddressScope.swift. */
function scope(written) {
  const [, local, domain] = written.trim().toLowerCase().match(/^<?(?:\*?@|([^\s\0-\x1f@*<>,;:"]+@))?([^\s@*<>,;:"/\\?#%]+?)\.?>?$/) ?? [];
  const name = domain && URL.parse(`http://${domain}`)?.hostname;
  if (!name || !/^([a-z0-9_-]+\.)+[a-z0-9_-]*[a-z][a-z0-9_-]*$/.test(name)) throw new Error(`“${visible(written, 80)}” is not a mail address or a domain.`);
  return (local ?? '') + name;
}

const day = 86400;
const explanations = {
  allow: 'Mail from this sender passes whatever its score is, if SPF or DKIM proves the sender. Viruses are still stopped.',
  block: 'Mail from this sender is refused.',
};

export const senderEntries = sender => ['allow', 'block'].map(kind => action(kind === 'allow' ? 'Allow sender' : 'Block sender', 'administrator', {
  explanation: explanations[kind],
  fields: async () => [
    field('Sender: an address, or a domain with its subdomains', 'sender', visible(sender, 254), {required: true}), field('Only for this recipient or domain (optional)', 'recipient'),
    choice('For how long', 'seconds', [[90 * day, '90 days'], [7 * day, '7 days'], [0, 'Until it is removed']]), await keyField(),
  ],
  async run(values) {
    const entry = `${kind} ${scope(values.sender)}${values.recipient.trim() ? ` to ${scope(values.recipient)}` : ''}`;
    await orderEntry(senderTable, entry, values, Number(values.seconds));
    return `Added: ${entry}.`;
  },
}));

export const removal = entry => action('Remove', 'administrator', {
  explanation: `Removes “${visible(entry)}” on all nodes.`, fields: keyField,
  run: values => orderEntry(senderTable, entry, values, removalSeconds, true).then(() => 'Removed.'),
});

/** The entries have the form of SourceOrder.swift. */
export function addressOrders({address, state, orders}) {
  const suspensions = orders.filter(order => order.text.startsWith('suspend '));
  return [
    state !== 'suspended' && action('Suspend', 'administrator', {
      explanation: `No node sends from ${address}. Its mail moves to the other addresses of its pool.`,
      fields: async () => [choice('For how long', 'seconds', [[day, '1 day'], [7 * day, '7 days'], [0, 'Until it is resumed']]), await keyField()],
      run: values => orderEntry(addressTable, `suspend ${address}`, values, Number(values.seconds)).then(() => `${address} is suspended.`),
    }),
    suspensions.length > 0 && action('Resume', 'administrator', {
      explanation: `Ends all suspensions of ${address}. If it is listed or blocked, it returns when that ends.`, fields: keyField,
      async run(values) {
        for (const order of suspensions) await orderEntry(addressTable, order.text, values, removalSeconds, true);
        return `The suspension of ${address} has ended.`;
      },
    }),
  ];
}
