// The address book (RFC 9610), as far as the page shows it.
import { signal } from '@preact/signals';
import { batch, call, get, JmapError, limit, ref, set } from '../core/jmap';
import type { Address, GetResult, QueryResult } from '../core/types';

/** The lists of a card that the page edits, each with the property of its entries that holds the text. */
export const lists = { emails: 'address', phones: 'number', organizations: 'name', notes: 'note' } as const;
export type List = keyof typeof lists;
export const listNames = Object.keys(lists) as List[];

export interface Card extends Partial<Record<List, Record<string, Record<string, string>>>> {
  /** Missing until the card is saved. */
  id?: string;
  uid: string;
  kind?: string;
  /** The uids of a group's members. */
  members?: Record<string, boolean>;
  name?: { full?: string; components?: { kind: string; value: string }[] };
}

export const newCard = (): Card => ({ uid: `urn:uuid:${crypto.randomUUID()}` });

export const valuesOf = (card: Card, list: List) => Object.values(card[list] ?? {}).flatMap(entry => entry[lists[list]] ?? []);

export const fullName = ({ name }: Card) => name?.full ?? name?.components?.filter(({ kind }) => kind !== 'separator').map(({ value }) => value).join(' ') ?? '';

export const addressesOf = (card: Card): Address[] => valuesOf(card, 'emails').map(email => ({ name: fullName(card) || valuesOf(card, 'organizations')[0], email }));

export const cards = signal<Card[]>([]);
let loadedState = '';

/** Reads all cards, unless none has changed. Photos stay on the server. */
export async function loadCards(): Promise<Card[]> {
  const { state } = await call<GetResult<Card>>('ContactCard/get', { ids: [] });
  if (state === loadedState) return cards.peek();
  const all: Card[] = [];
  for (let more = true; more; ) {
    const [{ ids }, page] = await batch<[QueryResult, GetResult<Card>]>([
      ['ContactCard/query', { position: all.length, limit: limit('maxObjectsInGet') }],
      ['ContactCard/get', { '#ids': ref(0, 'ContactCard/query', '/ids'), properties: ['uid', 'kind', 'members', 'name', ...listNames] }],
    ]);
    if (page.state !== state) return loadCards();
    all.push(...page.list);
    more = ids.length === limit('maxObjectsInGet');
  }
  loadedState = state;
  return (cards.value = all);
}

/** The value of addressBookIds for a new card. */
export async function defaultBookIds() {
  const book = (await get<{ id: string; isDefault: boolean }>('AddressBook')).find(({ isDefault }) => isDefault)!;
  return { [book.id]: true };
}

/** Saves the properties that have changed, and leaves alone what other programs have put into the card. */
export async function saveCard({ id, uid }: Card, changed: object) {
  if (id) await set('ContactCard', { update: { [id]: changed } });
  else {
    await set('ContactCard', { create: { new: { ...changed, uid, addressBookIds: await defaultBookIds() } } }).catch(error => {
      // The uid is new, so the card that has it is from an earlier try of this request.
      if (!(error instanceof JmapError && error.type === 'alreadyExists')) throw error;
    });
  }
  await loadCards();
}
