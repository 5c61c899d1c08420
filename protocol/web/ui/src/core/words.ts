// Labels. English is in the source; translations are in internal/i18n/locales.
import { fill, labelCatalogues, lookUp } from './catalogues';
import { number } from './format';
import { language } from './preferences';

type Arg = string | number;
type Args<S> = S extends `${string}{3}${string}` ? [Arg, Arg, Arg] : S extends `${string}{2}${string}` ? [Arg, Arg] : S extends `${string}{1}${string}` ? [Arg] : [];
type Plural = readonly [one: string, other: string];
type Label<E> = E extends Plural ? (...args: Args<E[1]>) => string : Args<E> extends [] ? string : (...args: Args<E>) => string;

/**
 * Returns an object whose properties are labels in the user's language. A component that reads one
 * renders again when the language changes.
 *
 * The code of a label is "TABLE.KEY". A label with placeholders ({1}, {2}, {3}) becomes a function.
 * A pair of texts is a singular and a plural, chosen by the first argument. Table names and texts
 * must be literals in single quotes, because build.mjs and catalogues_test.go search for them.
 */
export function words<const T extends Record<string, string | Plural>>(table: string, english: T) {
  const labels = {};
  for (const [key, entry] of Object.entries(english)) {
    const [one, other] = typeof entry === 'string' ? [entry, entry] : entry;
    const format = (...args: Arg[]) => {
      const count = typeof args[0] === 'number' ? args[0] : undefined;
      const text = lookUp(labelCatalogues(), language.value, `${table}.${key}`, count) ?? (count === 1 ? one : other);
      return fill(text, args.map(arg => (typeof arg === 'number' ? number(arg) : arg)));
    };
    Object.defineProperty(labels, key, { enumerable: true, get: /\{\d\}/.test(other) ? () => format : format });
  }
  return labels as { readonly [K in keyof T]: Label<T[K]> };
}

export const common = words('common', {
  add: 'Add',
  back: 'Back',
  cancel: 'Cancel',
  close: 'Close',
  delete: 'Delete',
  edit: 'Edit',
  loading: 'Loading…',
  noSubject: '(no subject)',
  retry: 'Try again',
  save: 'Save',
  saved: 'Saved',
  settings: 'Settings',
  undo: 'Undo',
});
