// The contacts as lists show them.
import { computed } from '@preact/signals';
import { fold } from '../core/format';
import { language } from '../core/preferences';
import { cards, fullName, listNames, valuesOf } from './cards';
import { isGroup } from './groups';
import { t } from './words';

const sorted = computed(() => {
  const { compare } = new Intl.Collator(language.value);
  const people = cards.value.filter(card => !isGroup(card));
  const rows = people.map(card => {
    const texts = [fullName(card), ...listNames.flatMap(list => valuesOf(card, list))];
    const digits = valuesOf(card, 'phones').map(number => number.replace(/\D/g, ''));
    return { card, title: texts.find(Boolean) ?? t.nameless, searched: fold([...texts, ...digits].join(' ')) };
  });
  return rows.sort((a, b) => compare(a.title, b.title));
});

/** How many contacts a list shows at a time. */
export const pageSize = 100;

/** Returns the contacts that contain each word of a search, sorted by title. */
export function findContacts(search: string) {
  const wanted = fold(search).split(/\s+/);
  return sorted.value.filter(({ searched }) => wanted.every(word => searched.includes(word)));
}
