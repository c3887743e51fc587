// The provider's name. Its logo needs no script.
import { request } from './dom.js';

export const brand = (await request('brand').catch(() => ({ name: 'Chappe' }))).name;
document.getElementById('brand').textContent = brand;
