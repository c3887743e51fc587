// The frame around the pages. The part of the address after # chooses the page.
import {empty, fill, h, request, text} from './dom.js';
import {link, user} from './page.js';
import {brand} from './brand.js';
import {domain} from './domain.js';
import {ownLogin} from './logins.js';
import {overview} from './overview.js';
import {held, message, search} from './messages.js';
import {queue} from './queue.js';
import {quarantine, quarantined} from './quarantine.js';
import {customers} from './customers.js';
import {tenantOverview} from './usage.js';
import {suppressions} from './suppressions.js';
import {figures} from './figures.js';
import {addresses} from './addresses.js';
import {host, hosts} from './hosts.js';
import {filter, tenantFilter} from './filter.js';
import {scanners} from './scanners.js';

/** By path: the title, the function that draws the page, and the entry of the menu that it belongs to. */
const pages = {
  '': ['Overview', user.tenant ? tenantOverview : overview],
  messages: ['Messages', search],
  message: ['Message', message, 'messages'],
  queue: ['Queue', queue],
  quarantine: ['Quarantine', quarantine],
  quarantined: ['Message in quarantine', quarantined, 'quarantine'],
  customers: [user.tenant ? 'Settings' : 'Customers', customers],
  domain: ['Domain', domain, 'customers'],
  login: ['Your login', ownLogin, 'login'],
  figures: ['Figures', figures],
  suppressions: ['Suppressions', suppressions],
  filter: ['Filter', user.tenant ? tenantFilter : filter],
  ...!user.tenant && {
    held: ['Held mail', held, 'messages'],
    scanners: ['Scanners', scanners],
    addresses: ['Addresses', addresses],
    hosts: ['Hosts', hosts],
    host: ['Host or account', host, 'hosts'],
  },
};

/** Keeps the height until all panels have loaded, so that the page does not jump to its top. */
function keepHeight(main) {
  main.style.minHeight = `${main.offsetHeight}px`;
  new MutationObserver((_, observer) => {
    if (main.querySelector('[aria-busy]')) return;
    main.style.minHeight = '';
    observer.disconnect();
  }).observe(main, {subtree: true, childList: true, attributeFilter: ['aria-busy']});
}

function show(event) {
  const main = document.querySelector('main'), isSamePage = Boolean(event && !event.newURL);
  if (isSamePage) keepHeight(main);
  const [path, parameters] = location.hash.slice(2).split('?');
  const [title, draw, parent] = Object.hasOwn(pages, path) ? pages[path] : ['Not found', () => empty('There is no such page.')];
  const menu = Object.entries(pages).filter(([, page]) => !page[2]);
  fill(document.querySelector('header nav'), menu.map(([each, [name]]) => h('a', {href: link(each), 'aria-current': each === (parent ?? path) && 'page'}, name)));
  const heading = h('h1', {tabindex: -1}, title);
  fill(main, heading, draw(Object.fromEntries(new URLSearchParams(parameters))));
  document.title = `${title} · ${brand}`;
  heading.focus({preventScroll: isSamePage});
}

const logOut = () => request('logout', {}).then(() => location.reload());
fill(document.getElementById('user'), h('a', {href: link('login')}, text(user.name, 40)), user.tenant ? ' ' : ` (${user.role}) `, h('button', {onclick: logOut}, 'Log out'));
addEventListener('hashchange', show);
show();
