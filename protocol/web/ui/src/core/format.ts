// Dates, numbers and names as people read them.
import { computed } from '@preact/signals';
import { language } from './preferences';
import type { Address } from './types';

/** The user's language, with the region that the browser has for it. */
export const locale = computed(() => navigator.languages.find(l => l.startsWith(language.value) && /^\w\w-\w\w$/.test(l)) ?? language.value);

const dates = (options: Intl.DateTimeFormatOptions) => computed(() => new Intl.DateTimeFormat(locale.value, options));
const today = dates({ timeStyle: 'short' });
const thisYear = dates({ day: 'numeric', month: 'short' });
const earlier = dates({});
const whole = dates({ dateStyle: 'medium', timeStyle: 'short' });

export function shortDate(when: string | number | Date): string {
  const date = new Date(when);
  const now = new Date();
  if (isNaN(+date)) return '';
  return (date.toDateString() === now.toDateString() ? today : date.getFullYear() === now.getFullYear() ? thisYear : earlier).value.format(date);
}

export const longDate = (when: string | number | Date) => (isNaN(+new Date(when)) ? '' : whole.value.format(new Date(when)));

export const number = (n: number) => n.toLocaleString(locale.value, { maximumFractionDigits: n < 10 ? 1 : 0 });

export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${number(bytes / 1024 ** power)} ${['B', 'KB', 'MB', 'GB', 'TB'][power]}`;
}

/** Removes the characters that reorder text, with which a sender could disguise a name and what follows it. */
export const visible = (text: string) => text.replace(/\p{Bidi_Control}/gu, '');

export const nameOf = (address?: Address) => visible(address?.name ?? '').trim() || visible(address?.email ?? '');

export const fullAddress = (address: Address) => visible(address.name ? `${address.name} <${address.email}>` : address.email);

/** Lower case without marks, so that "dang" finds "Đặng". */
export const fold = (text: string) => text.toLowerCase().normalize('NFD').replace(/\p{M}/gu, '').replace(/[đðɖ]/g, 'd');
