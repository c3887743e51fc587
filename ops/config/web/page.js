// What the pages behind the login share: the user, the API, panels and actions.
import {advice, empty, fill, h, request, text, visible} from './dom.js';
import {readable} from './names.js';
import {forCustomer} from './wording.js';

export const user = await request('session');
const roles = ['view', 'help-desk', 'administrator'];
/** The node checks the role again. */
export const may = role => roles.indexOf(user.role) >= roles.indexOf(role);
/** A sentence of the node, as this user should read it. */
export const plain = sentence => user.tenant && sentence ? forCustomer(sentence) : sentence;
export const usualReason = 'changed on the web page';

export const query = parameters => Object.entries(parameters).filter(([, value]) => value).map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
export const link = (path, parameters = {}) => `#/${path}${query(parameters) ? '?' + query(parameters) : ''}`;

async function api(address, body, method) {
  try {
    return await request('v1/' + address, body, method);
  } catch (error) {
    if (error.status === 401) location.reload();
    throw Object.assign(error, {message: plain(error.message)});
  }
}
export const get = (path, parameters = {}) => api(query(parameters) ? `${path}?${query(parameters)}` : path);
export const post = api;
export const send = (method, path, parameters, body = {}) => api(`${path}?${query(parameters)}`, body, method);
/** For a search form of the provider. */
export const tenantField = given => !user.tenant && field('Tenant', 'tenant', given.tenant);

export const missing = unanswered => (Array.isArray(unanswered) ? unanswered.map(each => [each.node, each.reason]) : Object.entries(unanswered ?? {}))
  .map(([name, reason]) => h('p', {class: 'warn'}, 'The data of ', text(name), ' is missing: ', text(reason), '.'));

/** The end of the notice about these changes of mail. */
export const unconfirmed = (...results) => results.some(result => result.holdersBehind?.length)
  ? ' A second server does not have this change yet, so a failure can still undo it.' : '';

/**
 * A section that loads by itself, so that a slow one delays no other.
 * With `seconds` it loads again while it is shown, except while the user works in it.
 */
export function panel(title, load, draw, seconds) {
  const body = h('div', {}, empty('Loading…'));
  const section = h('section', {class: 'card', 'aria-busy': 'true'}, title && h('h2', {}, title), body);
  let shown;
  section.update = async () => {
    try {
      const data = await load(), state = JSON.stringify(data);
      if (state !== shown) fill(body, draw(data), missing(data.unanswered));
      shown = state;
    } catch (error) {
      // A screen reader announces each new alert.
      if (error.message !== shown) fill(body, h('p', {class: 'bad', role: 'alert'}, advice(error.message)));
      shown = error.message;
    }
    section.removeAttribute('aria-busy');
  };
  (async () => {
    await section.update();
    while (seconds) {
      await new Promise(resolve => setTimeout(resolve, seconds * 1000));
      if (!section.isConnected) return;
      if (!document.hidden && !body.contains(document.activeElement) && !document.querySelector('dialog')) await section.update();
    }
  })();
  return section;
}

/** A phone must not capitalize or correct an address. */
const literal = {autocapitalize: 'none', autocorrect: 'off', spellcheck: 'false'};
export const field = (label, name, value, more = {}) => h('label', {class: more.wide && 'wide'}, label, h('input', {name, value, type: more.type ?? 'text', required: more.required, ...more.literal && literal}));
export const choice = (label, name, options, chosen) => h('label', {}, label, h('select', {name}, options.map(([value, title]) => h('option', {value, selected: value === chosen}, title))));

/** A form whose values become the parameters of the page, so that a search can be bookmarked. */
export const searchForm = (path, ...fields) => h('form', {class: 'row card', role: 'search', onsubmit(event) {
  event.preventDefault();
  const target = link(path, Object.fromEntries(new FormData(event.target)));
  if (target === location.hash) dispatchEvent(new Event('hashchange')); else location.hash = target;
}}, fields, h('button', {class: 'primary'}, 'Search'));

let noticeTimer, noticePage;
/** Shows a sentence for some seconds, or until the user leaves `page`. */
export function notice(sentence, page = location.hash) {
  document.getElementById('notice').textContent = visible(readable(sentence ?? ''), 400);
  noticePage = page;
  clearTimeout(noticeTimer);
  if (sentence) noticeTimer = setTimeout(() => notice(''), 15000);
}
addEventListener('hashchange', () => location.hash !== noticePage && notice(''));
// After Back, the dialog of an action would cover another page.
addEventListener('hashchange', event => event.newURL && document.getElementById('dialog-title')?.closest('dialog').close());

/**
 * A button that asks for a reason and then makes a change. `run` gets the values of the form and returns what to tell.
 * Afterwards the page is drawn again, or the page `then`. `about` names what the change applies to.
 * With `usualReason`, the user need not give one.
 */
export function action(label, role, {about, explanation, fields = () => [], run, then, tone, usualReason, asksReason = true, confirmation = label}) {
  if (!may(role)) return null;
  async function submit(event) {
    event.preventDefault();
    const form = event.target, button = form.querySelector('button:not([type])'), focused = document.activeElement;
    button.disabled = true;
    fill(form.querySelector('[role=alert]'));
    try {
      const data = new FormData(form);
      notice(await run({...Object.fromEntries(data), reason: data.get('reason')?.trim() || usualReason}, data), then);
      form.parentElement.close();
      if (then && then !== location.hash) location.hash = then; else dispatchEvent(new Event('hashchange'));
    } catch (error) {
      fill(form.querySelector('[role=alert]'), advice(error.message));
      button.disabled = false;
      // A button loses the focus when it is disabled.
      if (focused === button) button.focus();
    }
  }
  async function ask() {
    notice('');
    const dialog = h('dialog', {'aria-labelledby': 'dialog-title', 'aria-describedby': 'dialog-text', onclose: () => dialog.remove()}, h('form', {class: 'stack', onsubmit: submit},
      h('h2', {id: 'dialog-title'}, label), about && h('p', {}, h('b', {}, text(about, 100))), h('p', {id: 'dialog-text'}, explanation), await fields(),
      asksReason && field(`Reason (${usualReason ? 'optional' : 'required'}), recorded with your name`, 'reason', '', {required: !usualReason}), h('p', {role: 'alert', class: 'bad'}),
      h('div', {class: 'row'}, h('button', {class: tone ?? 'primary'}, confirmation), h('button', {type: 'button', onclick: () => dialog.close()}, 'Cancel'))));
    document.body.append(dialog);
    dialog.showModal();
  }
  return h('button', {class: tone, 'aria-description': about && visible(readable(about), 100), onclick: () => ask().catch(error => notice(error.message))}, label);
}

export const teaching = id => [['spam', 'Teach as spam'], ['ham', 'Teach as good']].map(([kind, label]) => action(label, 'help-desk', {
  explanation: 'The filter of all nodes learns from this message. You can undo this on the Filter page.',
  async run({reason}) {
    const [result] = (await post('learning', {action: kind, ids: [id], reason})).results;
    if (result.problem) throw new Error(result.problem);
    return `Taught. The score was ${result.was.toFixed(1)}, and is now ${result.now.toFixed(1)}.`;
  },
}));
