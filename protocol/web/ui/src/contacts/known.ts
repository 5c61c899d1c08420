// Whether an address is in the user's contacts, which `loadCards` must have read.
import { computed } from '@preact/signals';
import { addressesOf, cards } from './cards';

const addresses = computed(() => new Set(cards.value.flatMap(addressesOf).map(({ email }) => email.toLowerCase())));

export const isContact = ({ email }: { email: string }) => addresses.value.has(email.toLowerCase());
