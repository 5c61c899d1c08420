// The directory, as far as the user may see it: see package ops/internal/people/colleagues.
import { signal } from '@preact/signals';
import { call, limit } from '../core/jmap';
import type { Address } from '../core/types';

export interface Colleague extends Address {
  kind: 'person' | 'group' | 'shared';
}

/** How an address with its display name relates to the user's organization. */
export interface Standing {
  external: boolean;
  /** The directory has this address under this name. */
  listed: boolean;
  /** The address of the colleague whose name is used. */
  nameOf?: string;
  /** The domain of the organization that the address's domain looks like. */
  imitates?: string;
}

const standings = signal(new Map<string, Standing>());
const keyOf = ({ name, email }: Address) => JSON.stringify([name || '', email.toLowerCase()]);

/** Undefined until `checkAddresses` has succeeded for the address. It reads a signal. */
export const standingOf = (address: Address) => standings.value.get(keyOf(address));

/** Asks the server about those addresses that it has not been asked about. */
export async function checkAddresses(addresses: Address[]) {
  const unknown = [...new Map(addresses.map(address => [keyOf(address), address]))].filter(
    ([key]) => !standings.peek().has(key),
  );
  while (unknown.length) {
    const chunk = unknown.splice(0, limit('maxObjectsInGet'));
    const { list } = await call<{ list: Standing[] }>('Colleague/check', {
      addresses: chunk.map(([, { name, email }]) => ({ name: name || '', email })),
    });
    standings.value = new Map([...standings.peek(), ...chunk.map(([key], i) => [key, list[i]] as const)]);
  }
}

/** Finds accounts and groups by the beginnings of the words of their names and addresses, with or without diacritics. */
export async function findColleagues(text: string, abort?: AbortSignal) {
  const { list } = await call<{ list: Colleague[] }>('Colleague/query', { text }, abort);
  const listed = list.map(colleague => [keyOf(colleague), { external: false, listed: true }] as const);
  standings.value = new Map<string, Standing>([...standings.peek(), ...listed]);
  return list;
}
