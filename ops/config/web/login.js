import {request} from './dom.js';

const form = document.querySelector('form');
form.addEventListener('submit', async event => {
  event.preventDefault();
  form.querySelector('[role=alert]').textContent = '';
  try {
    await request('login', {name: form.account.value.trim(), password: form.password.value});
    location.reload();
  } catch (error) {
    form.querySelector('[role=alert]').textContent = error.message;
    form.password.select();
  }
});
