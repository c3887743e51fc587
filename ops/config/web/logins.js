// Passwords and second factors: the user's own, and those that an administrator resets.
import { empty, facts, h, request, text } from './dom.js';
import { action, send, user, usualReason } from './page.js';
import { copyable } from './copy.js';
import { newKeyFields } from './totp.js';

const input = (title, name, more) => h('label', {}, title, h('input', { name, required: true, ...more }));
const newPassword = (title, name) =>
  input(title, name, { type: 'password', autocomplete: 'new-password', minlength: 8 });
const code = (title, name) => input(title, name, { inputmode: 'numeric', autocomplete: 'one-time-code' });

const ownChange = (title, explanation, fields) =>
  action(title, 'view', {
    explanation: `${explanation} Afterwards you log in again.`,
    confirmation: 'Save',
    asksReason: false,
    fields: () => [
      fields(),
      input('Present password', 'password', { type: 'password', autocomplete: 'current-password' }),
      user.secondFactor === 'totp' && code('A new code of your present second factor', 'code'),
    ],
    async run(values) {
      if (values.newPassword !== values.again) throw new Error('The two new passwords differ.');
      await request('login-change', values).catch((error) => {
        throw error.result === 'wrong' ? new Error('The present password is wrong.') : error;
      });
      location.reload();
    },
  });

export const ownLogin = () =>
  h(
    'section',
    { class: 'card' },
    facts([['Name', text(user.name)], ['Role', user.role], [
      'Second factor',
      { totp: 'on', none: 'off' }[user.secondFactor],
    ]]),
    !user.secondFactor ? empty('This login is managed elsewhere. Ask your administrator to change it.') : h(
      'div',
      { class: 'row' },
      ownChange('Change password', 'Your mail programs need the new password too.', () => [
        newPassword('New password, with at least 8 characters', 'newPassword'),
        newPassword('New password again', 'again'),
      ]),
      ownChange('Set up second factor', 'Scan the code with an authenticator app, or enter the key there.', () => [
        newKeyFields(user.name),
        code('The code that the app shows for this key', 'newCode'),
      ]),
    ),
  );

function randomPassword() {
  const letters = 'abcdefghijkmnpqrstuvwxyz23456789';
  return Array.from(crypto.getRandomValues(new Uint8Array(20)), (octet) => letters[octet % 32]).join('').match(/.{5}/g)
    .join('-');
}

/** The buttons in the list of accounts. */
export function resets(account) {
  if (account.name === user.name) return null;
  const reset = (title, explanation, fields, edit) =>
    action(title, 'administrator', {
      about: account.name,
      usualReason,
      explanation,
      fields,
      confirmation: 'Save',
      run: (values) =>
        send('PATCH', `accounts/${encodeURIComponent(account.name)}`, { reason: values.reason }, edit(values)).then(
          () => 'Saved.',
        ),
    });
  const passwordFields = (
    value = randomPassword(),
  ) => [copyable(value, 'Password'), h('input', { type: 'hidden', name: 'password', value })];
  const keyFields = () => [
    newKeyFields(account.name),
    h('label', { class: 'check' }, h('input', { type: 'checkbox', name: 'off' }), 'Remove the second factor instead'),
  ];
  return [
    reset(
      'Reset password',
      'Copy this new password now. When you save, the old one stops working.',
      passwordFields,
      ({ password }) => ({ password }),
    ),
    account.role &&
    reset(
      'Second factor',
      'Let the user scan this code before you save.',
      keyFields,
      ({ off, newKey }) => ({ totp: off ? 'none' : newKey }),
    ),
  ];
}
