// What the modules need of a browser while they load. esbuild runs this file before all others.
import { readdirSync, readFileSync } from 'node:fs';

const translations = '../../../internal/i18n/locales/vi/webmail';
const catalogues = readdirSync(translations).map(name => JSON.parse(readFileSync(`${translations}/${name}`, 'utf8')));

const globals = {
  LABELS: [{ vi: Object.assign({}, ...catalogues) }],
  addEventListener() {},
  document: { documentElement: { classList: { toggle() {} } } },
  localStorage: { getItem: () => null, setItem() {}, removeItem() {} },
  location: { hash: '' },
  matchMedia: () => ({ matches: false, addEventListener() {} }),
  navigator: { languages: ['en-GB', 'vi-VN'] },
};
for (const [name, value] of Object.entries(globals)) Object.defineProperty(globalThis, name, { value });

// Node 18 lacks these.
Array.prototype.toSorted ??= function (compare) {
  return [...this].sort(compare);
};
Array.prototype.toSpliced ??= function (start, count, ...items) {
  return [...this.slice(0, start), ...items, ...this.slice(start + count)];
};
