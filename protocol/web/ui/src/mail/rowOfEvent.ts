import type { Listing } from './listing';

/** Returns the row of the list in which an event happened, if it did. */
export function rowOfEvent(list: Listing, event: Event) {
  const element = event.target instanceof Element ? event.target.closest<HTMLElement>('.thread[aria-posinset]') : null;
  const index = Number(element?.getAttribute('aria-posinset')) - 1;
  const row = list.rowAt(index);
  return element && row ? { element, index, row } : undefined;
}
