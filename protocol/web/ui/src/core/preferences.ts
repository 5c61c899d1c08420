// What the user has chosen in this browser.
import { computed, effect, signal, type Signal } from '@preact/signals';
import { languages } from './catalogues';

/** A signal that outlasts the page, where the browser allows it. Never for anything private: it also outlasts logging out. */
export function remembered<T>(name: string, initial: T): Signal<T> {
  const value = signal(initial);
  try {
    value.value = JSON.parse(localStorage.getItem(name) ?? 'null') ?? initial;
    value.subscribe(v => (v === initial ? localStorage.removeItem(name) : localStorage.setItem(name, JSON.stringify(v))));
  } catch {
    // Storage is switched off: the choice lasts as long as the page.
  }
  return value;
}

export function media(query: string) {
  const list = matchMedia(query);
  const matches = signal(list.matches);
  list.addEventListener('change', () => (matches.value = list.matches));
  return matches;
}

export type Theme = 'system' | 'light' | 'dark';

export const language = remembered('language', navigator.languages.map(tag => tag.split('-')[0]).find(l => languages.includes(l)) ?? 'en');
export const theme = remembered<Theme>('theme', 'system');
export const shortcutsOn = remembered('shortcuts', true);

const systemDark = media('(prefers-color-scheme: dark)');
export const dark = computed(() => (theme.value === 'system' ? systemDark.value : theme.value === 'dark'));
/** The same width as in the style sheets. */
export const phone = media('(max-width: 760px)');

effect(() => {
  document.documentElement.lang = language.value;
  document.documentElement.classList.toggle('dark', dark.value);
});
