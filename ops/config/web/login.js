import {h, request} from './dom.js';

const form = document.querySelector('form');
const alert = form.querySelector('[role=alert]');
const complain = error => { alert.textContent = error.message; };

form.addEventListener('submit', async event => {
  event.preventDefault();
  alert.textContent = '';
  try {
    await request('login', {name: form.account.value.trim(), password: form.password.value, code: form.code?.value});
    location.reload();
  } catch (error) {
    if (error.result === 'needs-code' && !form.code) {
      alert.before(h('label', {}, 'Code from your authenticator app ', h('input', {name: 'code', inputmode: 'numeric', autocomplete: 'one-time-code'})));
    } else complain(error);
    const field = error.result?.endsWith('-code') ? form.code : form.password;
    field.focus();
    field.select();
  }
});

async function goToProvider() {
  sessionStorage.setItem('page', location.hash);
  location.assign((await request('login-begin', {})).url);
}

/** Anybody can write a link with these parameters, so the page shows no free text from them. */
async function returnFromProvider({code, state, error}) {
  history.replaceState(null, '', location.pathname + '?login');
  if (!code) throw new Error(`The provider refused the login${/^[a-z_]{1,40}$/.test(error ?? '') ? ` (${error})` : ''}.`);
  await request('login-finish', {code, state});
  // Not a reload: browsers can treat that like the provider's redirect, and withhold the cookie.
  location.replace(location.pathname + (sessionStorage.getItem('page') ?? ''));
}

const parameters = Object.fromEntries(new URLSearchParams(location.search));
if (parameters.state) returnFromProvider(parameters).catch(complain);
request('login-methods').then(({oidc}) => {
  if (oidc) form.append(h('button', {type: 'button', onclick: () => goToProvider().catch(complain)}, 'Log in with single sign-on'));
}, complain);
