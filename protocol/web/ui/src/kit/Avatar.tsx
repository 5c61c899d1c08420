import { nameOf } from '../core/format';
import type { Address } from '../core/types';

/** A letter on a colour. The colour comes from the address, so that one who borrows a name looks different. */
export function Avatar({ address }: { address?: Address }) {
  const hue = [...(address?.email ?? '').toLowerCase()].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 359, 0);
  const initial = /[\p{L}\p{N}]/u.exec(nameOf(address))?.[0] ?? '?';
  return <span class="avatar" style={`--hue:${hue}`} data-initial={initial.toUpperCase()} aria-hidden="true" />;
}
