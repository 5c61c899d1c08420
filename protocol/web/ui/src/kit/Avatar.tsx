import { nameOf } from '../core/format';
import type { Address } from '../core/types';

/** Initials on a colour. The colour comes from the address, so that one who borrows a name looks different. */
export function Avatar({ address }: { address?: Address }) {
  const hue = [...(address?.email ?? '').toLowerCase()].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 359, 0);
  // Of the last word too: a Vietnamese name begins with one of a few family names, and ends with what the person is called.
  const [first = '?', ...others] = nameOf(address).normalize().split(' ').flatMap(word => /[\p{L}\p{N}]/u.exec(word)?.[0] ?? []);
  const initial = first + (others.at(-1) ?? '');
  return <span class="avatar" style={`--hue:${hue}`} data-initial={initial.toUpperCase()} aria-hidden="true" />;
}
