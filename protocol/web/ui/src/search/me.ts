// The addresses that "me" stands for in a search.
import { signal } from '@preact/signals';
import { get, session } from '../core/jmap';

/** Each address becomes up to three conditions, and the server limits their number. */
const maxAddresses = 8;

const identities = signal<string[]>([]);
let requested = false;

function requestIdentities() {
  requested = true;
  get<{ email: string }>('Identity', { properties: ['email'] }).then(
    list => (identities.value = list.map(({ email }) => email).filter(email => !email.startsWith('*@'))),
    () => (requested = false),
  );
}

/** Returns the login address at first. It reads a signal, so the search runs again when the aliases are known. */
export function ownAddresses(): string[] {
  if (!requested) requestIdentities();
  return [...new Set([session.value?.username ?? '', ...identities.value])].slice(0, maxAddresses);
}
