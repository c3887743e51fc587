// A value with a button that copies it.
import { h } from './dom.js';

export function copyable(value, title) {
  const code = h('code', { class: 'record' }, value);
  async function copy({ target }) {
    getSelection().selectAllChildren(code);
    try {
      await navigator.clipboard.writeText(value);
      target.textContent = 'Copied';
    } catch {
      // Without HTTPS, a page has no clipboard.
      target.textContent = 'Selected';
    }
    setTimeout(() => target.textContent = 'Copy', 2000);
  }
  return h(
    'div',
    { class: 'copy' },
    code,
    h('button', { type: 'button', 'aria-description': title, onclick: copy }, 'Copy'),
  );
}
