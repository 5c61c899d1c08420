// Translations, which build.mjs copies from internal/i18n/locales into each script.

/** Maps a language to its translations by code. */
export type Catalogues = Record<string, Record<string, string>>;

/** One entry for each script that has loaded. */
declare const LABELS: Catalogues[];

/** English, which is in the source, and every language that has a catalogue. */
export const languages = ['en', ...Object.keys(LABELS[0])];

export const labelCatalogues = () => LABELS;

/** Returns the name of a language in that language. */
export function languageName(language: string): string {
  const name = new Intl.DisplayNames(language, { type: 'language' }).of(language) ?? language;
  return name[0].toLocaleUpperCase(language) + name.slice(1);
}

/**
 * Returns the translation of a code, if there is one. With a count, a catalogue entry for its
 * plural category ("CODE.one", "CODE.few") takes precedence.
 */
export function lookUp(catalogues: Catalogues[], language: string, code: string, count?: number): string | undefined {
  const find = (key: string) => catalogues.map(all => all[language]?.[key]).find(text => text !== undefined);
  if (count === undefined) return find(code);
  return find(`${code}.${count === 1 ? 'one' : new Intl.PluralRules(language).select(count)}`) ?? find(code);
}

/** Replaces {1} with the first argument, {2} with the second, and so on. */
export const fill = (text: string, args: string[]) => text.replace(/\{(\d+)\}/g, (_, n) => args[n - 1] ?? '');
