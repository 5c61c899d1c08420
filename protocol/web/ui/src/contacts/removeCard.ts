// Deletes a contact or a group.
import { set } from '../core/jmap';
import { type Card, loadCards } from './cards';

/** The focus goes to the heading if it disappears with the card. On a slow network the user may have moved it already. */
export async function removeCard(card: Card) {
  await set('ContactCard', { destroy: [card.id] });
  await loadCards();
  setTimeout(() => document.activeElement === document.body && document.querySelector<HTMLElement>('main h1')?.focus());
}
