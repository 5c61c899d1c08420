// Contact groups: cards of the kind "group", whose members are the uids of other cards (RFC 9553 §2.1.6).
import { computed } from '@preact/signals';
import { fold } from '../core/format';
import { language } from '../core/preferences';
import type { Address } from '../core/types';
import { addressesOf, type Card, cards, fullName } from './cards';

export const isGroup = (card: Card) => card.kind === 'group';

export const groups = computed(() => {
  const { compare } = new Intl.Collator(language.value);
  return cards.value.filter(isGroup).sort((a, b) => compare(fullName(a), fullName(b)));
});

export const groupNamed = (name: string) =>
  groups.value.find(group => fullName(group).toLowerCase() === name.toLowerCase());

/** A group keeps the uids of deleted contacts, which are left out here. */
export const membersOf = (group: Card) => cards.value.filter(card => group.members?.[card.uid] && !isGroup(card));

/** The first address of each member that has one. */
export const recipientsOf = (group: Card) => membersOf(group).flatMap(card => addressesOf(card).slice(0, 1));

/** Returns a patch (RFC 8620 §5.3) that keeps what another device has changed in the group meanwhile. */
export function membersPatch(group: Card, added: string[], removed: string[] = []): object {
  if (!group.members) return { members: Object.fromEntries(added.map(uid => [uid, true])) };
  const path = (uid: string) => `members/${uid.replaceAll('~', '~0').replaceAll('/', '~1')}`;
  return Object.fromEntries([...added.map(uid => [path(uid), true]), ...removed.map(uid => [path(uid), null])]);
}

/** A group among suggested recipients. Its `email` only describes it. */
export interface GroupSuggestion extends Address {
  members: Address[];
}

/** Returns the groups that have recipients, and a word that begins with each typed word. */
export function suggestGroups(typed: string): GroupSuggestion[] {
  const wanted = fold(typed).split(/\s+/).filter(Boolean);
  const fits = (group: Card) =>
    wanted.length > 0 && wanted.every(word => ` ${fold(fullName(group))}`.includes(` ${word}`));
  return groups.value.filter(fits).flatMap(group => {
    const members = recipientsOf(group);
    const shown = members.slice(0, 2).map(({ email }) => email);
    const email = `${fullName(group)}: ${shown.join(', ')}${members.length > shown.length ? `, +${members.length - shown.length}` : ''}`;
    return members.length ? [{ name: fullName(group), email, members }] : [];
  });
}
