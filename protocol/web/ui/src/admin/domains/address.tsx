// New addresses, which are of one of the administrator's domains.
import { remembered } from '../../core/preferences';
import { read, Select, terms, TextField, verbatim, type PartBinder } from '../kit';
import { t } from './words';

interface NewAddress {
  local: string;
  domain: string;
}

const lastDomain = remembered('admin-domain', '');

/** The domains to choose from, the preferred or the last chosen first. */
export async function domainChoices(preferred?: string): Promise<string[]> {
  const names = (await read('domain.list')).filter(domain => !domain.alias_of).map(domain => domain.name);
  if (!names.length) throw new Error(t.domainFirst);
  const first = preferred || lastDomain.value;
  return names.sort((a, b) => Number(b === first) - Number(a === first));
}

/** A whole address that is typed or pasted counts as it is. */
export function chosenAddress({ local, domain }: NewAddress): string {
  lastDomain.value = domain;
  return (local.includes('@') ? local.trim() : `${local.trim()}@${domain}`).toLowerCase();
}

export const AddressFields = ({ field, domains }: { field: PartBinder<NewAddress>; domains: string[] }) => (
  <div class="pair">
    <TextField label={terms.address} required inputMode="email" {...verbatim} {...field('local')} />
    <Select label={terms.domain} options={domains.map(name => [name, `@${name}`])} {...field('domain')} />
  </div>
);
