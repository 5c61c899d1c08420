// Tells the writer about recipients who may not be who they seem to be.
import { useEffect } from 'preact/hooks';
import { isContact } from '../contacts/known';
import type { Address } from '../core/types';
import { words } from '../core/words';
import { shortened } from './addresses';
import { checkAddresses, standingOf } from './colleagues';

export const t = words('recipients', {
  external: 'External',
  group: 'Group',
  shared: 'Shared mailbox',
  borrowedName: '{1} uses the name of your colleague {2}. Check the address before you send.',
  lookalike: '{1} is outside your organization, although it looks like {2}. Check it before you send.',
});

const maxWarnings = 3;

/** Returns what is suspicious about a recipient, if anything. The user has chosen to trust their contacts. */
export function warningAbout(address: Address): string | undefined {
  const standing = standingOf(address);
  if (!standing || isContact(address)) return undefined;
  if (standing.imitates) return t.lookalike(shortened(address.email), standing.imitates);
  return standing.nameOf && t.borrowedName(shortened(address.email), shortened(standing.nameOf));
}

export function RecipientWarnings({ addresses }: { addresses: Address[] }) {
  // After a failure the addresses stay unchecked, so their chips show them in full.
  useEffect(() => void checkAddresses(addresses).catch(() => {}), [JSON.stringify(addresses)]);
  const warnings = addresses.flatMap(address => warningAbout(address) ?? []).slice(0, maxWarnings);
  return (
    <div aria-live="polite">
      {warnings.map(warning => (
        <p key={warning} class="notice warning recipient-warning">
          {warning}
        </p>
      ))}
    </div>
  );
}
