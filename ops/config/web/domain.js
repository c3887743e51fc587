// The page of one domain.
import { h, text } from './dom.js';
import { get, link, panel, send } from './page.js';
import { records, sending } from './records.js';
import { recipients } from './recipients.js';
import { spamFilter } from './thresholds.js';

const recordTabs = { records: 'DNS records', sending: 'SMTP settings' };
const mailTabs = { recipients: 'Recipients', filter: 'Spam filter' };

export function domain({ name = '', tab }) {
  // A name that covers all subdomains has no records of its own.
  const tabs = { ...!name.startsWith('.') && recordTabs, ...mailTabs };
  const chosen = Object.hasOwn(tabs, tab) ? tab : Object.keys(tabs)[0];
  const path = `domains/${encodeURIComponent(name)}`;
  /** `edit` gets the domain as it is now, and returns the fields to change. */
  async function change(edit, reason) {
    const present = await get(path);
    const saved = await send('PATCH', path, { reason }, { ...edit(present), version: present.version });
    return saved.warning ? `Saved. Warning: ${saved.warning}.` : 'Saved.';
  }
  // The check can prove the domain, so it comes first.
  const check = async () => ({ ...await get(`${path}/records`), domain: await get(path) });
  const content = {
    records: () => panel(null, check, records, 60),
    sending: () => panel(null, check, sending),
    recipients: () => panel(null, () => get(path), (item) => recipients(item, change)),
    filter: () =>
      panel(null, () => Promise.all([get(path), get('customers/defaults')]), (both) => spamFilter(...both, change)),
  };
  const tabLink = ([each, title]) =>
    h('a', { href: link('domain', { name, tab: each }), 'aria-current': each === chosen && 'page' }, title);
  return [
    h('h2', {}, text(name, 255)),
    h('nav', { class: 'tabs', 'aria-label': 'Parts of the domain' }, Object.entries(tabs).map(tabLink)),
    content[chosen](),
  ];
}
