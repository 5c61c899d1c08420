// Whom the user may mean: contacts, colleagues and groups, and the people in the Sent folder, whatever program wrote to them.
import { computed, signal } from '@preact/signals';
import { addressesOf, cards, loadCards } from '../contacts/cards';
import { isContact } from '../contacts/known';
import { fold } from '../core/format';
import { batch, limit, ref } from '../core/jmap';
import { mailboxByRole } from '../core/mailboxes';
import type { Address, Email, GetResult } from '../core/types';
import { distinct, isAddress, sameAddress } from './addresses';
import { checkAddresses, findColleagues, standingOf, type Colleague } from './colleagues';

export type Outsider = Address & { kind: 'external' };

const maxSuggestions = 8;
const firstEmails = 500;
const moreEmails = 50;
/** A message of so long ago counts half. */
const halfWeightMs = 30 * 86_400_000;

const sent = signal(new Map<string, Email>());
const directory = signal<Colleague[]>([]);
const wordsOf = (text: string) => ' ' + fold(text).replace(/[^\p{L}\p{N}]+/gu, ' ').trim();

const recipientsOf = ({ to, cc, bcc }: Email) => [to, cc, bcc].flatMap(list => list ?? []);

/** A reply copies its recipient's name from the sender, so a name in Sent is used only if it is known to be no colleague's. */
function fromSent(address: Address) {
  const standing = standingOf(address);
  const suspect = !!(standing?.nameOf || standing?.imitates) && !isContact(address);
  return { address: standing && !suspect ? address : { email: address.email }, suspect };
}

/** A contact may share a colleague's name. It is still found by that name, but is not shown under it. */
function withoutColleaguesName(address: Address): Address | Outsider {
  const standing = standingOf(address);
  return standing?.nameOf && standing.external ? { email: address.email, kind: 'external' } : address;
}

/** Everybody once, those first who were written to often and lately. The address book's name goes before that of the latest message. */
const people = computed(() => {
  const all = new Map<string, { address: Address; suspect?: boolean; weight: number }>();
  const count = ({ address: { name, email }, suspect }: { address: Address; suspect?: boolean }, weight: number) => {
    const known = all.get(email.toLowerCase());
    const address = { name: known?.address.name || name, email };
    if (isAddress(email)) all.set(email.toLowerCase(), { address, suspect: suspect || known?.suspect, weight: weight + (known?.weight ?? 0) });
  };
  for (const address of cards.value.flatMap(addressesOf)) count({ address }, 0.5);
  for (const email of [...sent.value.values()].sort((a, b) => b.receivedAt.localeCompare(a.receivedAt))) {
    for (const address of recipientsOf(email)) count(fromSent(address), 1 / (1 + Math.abs(Date.now() - Date.parse(email.receivedAt)) / halfWeightMs));
  }
  return [...all.values()].sort((a, b) => b.weight - a.weight).map(person => ({ ...person, words: wordsOf(`${person.address.name ?? ''} ${person.address.email}`) }));
});

/**
 * Those with a word that begins with each typed word, marks and order aside. It reads signals, so a component gets what is learned later.
 * Outside addresses that resemble a colleague come last, so that Enter does not choose them.
 */
export function suggest(typed: string, chosen: Address[]): (Address | Colleague | Outsider)[] {
  const wanted = typed.split(/\s+/).map(wordsOf).filter(word => word !== ' ');
  if (!wanted.length) return [];
  const fits = (words: string) => wanted.every(word => words.includes(word));
  const known = people.value.filter(({ words }) => fits(words));
  const last = known.filter(({ address, suspect }) => suspect || standingOf(address)?.nameOf).map(({ address }) => withoutColleaguesName(address));
  const colleagues = directory.value.filter(({ name, email }) => fits(wordsOf(`${name} ${email}`)));
  const first = distinct(known.map(({ address }) => address), last).map(address => {
    const colleague = colleagues.find(other => sameAddress(other, address));
    return { ...colleague, ...address, name: address.name || colleague?.name };
  });
  return distinct([...first, ...colleagues, ...last], chosen).slice(0, maxSuggestions);
}

/** Asks the directory about typed text. Until the answer comes, `suggest` narrows the previous one. */
export async function searchDirectory(typed: string, abort: AbortSignal) {
  const found = await findColleagues(typed, abort);
  if (!abort.aborted) directory.value = found;
}

async function readSent(count: number, ...conditions: object[]) {
  const mailbox = mailboxByRole('sent');
  if (!mailbox) return;
  const filter = conditions.length ? { operator: 'AND', conditions: [{ inMailbox: mailbox.id }, ...conditions] } : { inMailbox: mailbox.id };
  const [, { list }] = await batch<[unknown, GetResult<Email>]>([
    ['Email/query', { filter, sort: [{ property: 'receivedAt', isAscending: false }], limit: Math.min(count, limit('maxObjectsInGet')) }],
    ['Email/get', { '#ids': ref(0, 'Email/query', '/ids'), properties: ['to', 'cc', 'bcc', 'receivedAt'] }],
  ]);
  const recipients = list.flatMap(recipientsOf);
  // The second check is for those who lose their names. After a failure, all are suggested without names.
  await checkAddresses(recipients).then(() => checkAddresses(recipients.map(address => fromSent(address).address))).catch(() => {});
  sent.value = new Map([...sent.peek(), ...list.map(email => [email.id, email] as const)]);
}

/** Reads the address book and the latest sent mail. One can write without suggestions, so a failure is not told. */
export const learnPeople = () => Promise.allSettled([loadCards().then(all => checkAddresses(all.flatMap(addressesOf))), readSent(sent.peek().size ? moreEmails : firstEmails)]);

/** Has the server look through the sent mail that has not been read here. */
export function learnOlder(typed: string) {
  if (typed.length < 3 || (mailboxByRole('sent')?.totalEmails ?? 0) <= sent.peek().size) return;
  readSent(moreEmails, { operator: 'OR', conditions: [{ to: typed }, { cc: typed }, { bcc: typed }] }).catch(() => {});
}
