// Keeps data of the second script up to date for as long as the page lives.
import { effect, untracked } from '@preact/signals';
import { session } from './jmap';
import { onChange } from './push';

/**
 * Loads once the user is known, and whenever objects of a JMAP type may have changed. Returns a
 * function that loads at once. A failure keeps the last value, because a node of an older version
 * may lack the method; the next change or connection loads again.
 */
export function follow<T>(type: string, load: () => Promise<T>, use: (value: T) => void): () => Promise<void> {
  let asked = 0;
  let used = 0;
  async function refresh() {
    const turn = ++asked;
    const value = await load().catch(() => undefined);
    if (value === undefined || turn < used) return;
    used = turn;
    use(value);
  }
  effect(() => void (session.value && !asked && untracked(refresh)));
  onChange(type, refresh);
  return refresh;
}
