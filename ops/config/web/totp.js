// A new key for an authenticator app.
import { h } from './dom.js';
import { brand } from './brand.js';
import { copyable } from './copy.js';

const base32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
/** Readers need this many light modules around the code. */
const margin = 4;

function picture(content) {
  const code = globalThis.qrcode(0, 'M');
  code.addData(content);
  code.make();
  const places = [...Array(code.getModuleCount()).keys()], side = places.length + 2 * margin;
  const squares = places.flatMap((y) =>
    places.filter((x) => code.isDark(y, x)).map((x) => `M${x + margin} ${y + margin}h1v1h-1z`)
  );
  return h(
    'svg',
    { class: 'qr', viewBox: `0 0 ${side} ${side}`, role: 'img', 'aria-label': 'QR code of the key' },
    h('path', { d: squares.join('') }),
  );
}

/** The form gets the key as `newKey`. */
export function newKeyFields(account) {
  const key = Array.from(crypto.getRandomValues(new Uint8Array(32)), (octet) => base32[octet % 32]).join('');
  const issuer = encodeURIComponent(brand.replaceAll(':', ''));
  return [
    globalThis.qrcode &&
    picture(`otpauth://totp/${issuer}:${encodeURIComponent(account)}?secret=${key}&issuer=${issuer}`),
    copyable(key, 'Key'),
    h('input', { type: 'hidden', name: 'newKey', value: key }),
  ];
}
