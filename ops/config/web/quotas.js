// How much of its quotas a tenant uses.
import { count, h } from './dom.js';
import { get, panel } from './page.js';
import { share } from './plots.js';

const titles = { domains: 'Domains', accounts: 'Accounts', recipientsToday: 'Outgoing recipients today (UTC)' };

const quota = (title, { used, limit }) =>
  h(
    'div',
    {},
    h('p', {}, `${title}: `, h('b', {}, count(used)), limit == null ? ' (no limit)' : ` of ${count(limit)}`),
    limit != null &&
      share(Math.min(used, limit), limit, used >= limit ? 'bad' : used >= 0.8 * limit ? 'warn' : 'accent'),
  );

const draw = (all) =>
  h('div', { class: 'plots' }, Object.entries(titles).map(([name, title]) => quota(title, all[name])));

export const quotas = (tenant) => panel('Quotas', () => get(`tenants/${encodeURIComponent(tenant)}/quotas`), draw, 30);
