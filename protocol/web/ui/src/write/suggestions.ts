// Whom the user may mean: the people of the address book, and those in the Sent folder, whatever program wrote to them.
import { computed, signal } from '@preact/signals';
import { addressesOf, cards, loadCards } from '../contacts/cards';
import { fold } from '../core/format';
import { batch, limit, ref } from '../core/jmap';
import { mailboxByRole } from '../core/mailboxes';
import type { Address, Email, GetResult } from '../core/types';
import { distinct, isAddress } from './addresses';

const maxSuggestions = 8;
const firstEmails = 500;
const moreEmails = 50;
/** A message of so long ago counts half. */
const halfWeightMs = 30 * 86_400_000;

const sent = signal(new Map<string, Email>());
const wordsOf = (text: string) => ' ' + fold(text).replace(/[^\p{L}\p{N}]+/gu, ' ').trim();

/** Everybody once, those first who were written to often and lately. The address book's name goes before that of the latest message. */
const people = computed(() => {
  const all = new Map<string, { address: Address; weight: number }>();
  const count = ({ name, email }: Address, weight: number) => {
    const known = all.get(email.toLowerCase());
    if (isAddress(email)) all.set(email.toLowerCase(), { address: { name: known?.address.name || name, email }, weight: weight + (known?.weight ?? 0) });
  };
  for (const address of cards.value.flatMap(addressesOf)) count(address, 0.5);
  for (const { to, cc, bcc, receivedAt } of [...sent.value.values()].sort((a, b) => b.receivedAt.localeCompare(a.receivedAt))) {
    for (const address of [to, cc, bcc].flatMap(list => list ?? [])) count(address, 1 / (1 + Math.abs(Date.now() - Date.parse(receivedAt)) / halfWeightMs));
  }
  return [...all.values()].sort((a, b) => b.weight - a.weight).map(({ address }) => ({ address, words: wordsOf(`${address.name ?? ''} ${address.email}`) }));
});

/** Those with a word that begins with each typed word, marks and order aside. It reads signals, so a component gets what is learned later. */
export function suggest(typed: string, chosen: Address[]): Address[] {
  const wanted = typed.split(/\s+/).map(wordsOf).filter(word => word !== ' ');
  const fitting = wanted.length ? people.value.filter(({ words }) => wanted.every(word => words.includes(word))) : [];
  return distinct(fitting.map(({ address }) => address), chosen).slice(0, maxSuggestions);
}

async function readSent(count: number, ...conditions: object[]) {
  const mailbox = mailboxByRole('sent');
  if (!mailbox) return;
  const filter = conditions.length ? { operator: 'AND', conditions: [{ inMailbox: mailbox.id }, ...conditions] } : { inMailbox: mailbox.id };
  const [, { list }] = await batch<[unknown, GetResult<Email>]>([
    ['Email/query', { filter, sort: [{ property: 'receivedAt', isAscending: false }], limit: Math.min(count, limit('maxObjectsInGet')) }],
    ['Email/get', { '#ids': ref(0, 'Email/query', '/ids'), properties: ['to', 'cc', 'bcc', 'receivedAt'] }],
  ]);
  sent.value = new Map([...sent.peek(), ...list.map(email => [email.id, email] as const)]);
}

/** Reads the address book and the latest sent mail. One can write without suggestions, so a failure is not told. */
export const learnPeople = () => Promise.allSettled([loadCards(), readSent(sent.peek().size ? moreEmails : firstEmails)]);

/** Has the server look through the sent mail that has not been read here. */
export function learnOlder(typed: string) {
  if (typed.length < 3 || (mailboxByRole('sent')?.totalEmails ?? 0) <= sent.peek().size) return;
  readSent(moreEmails, { operator: 'OR', conditions: [{ to: typed }, { cc: typed }, { bcc: typed }] }).catch(() => {});
}
