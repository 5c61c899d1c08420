// The accounts that are selected in the list.
import { useEffect, useState } from 'preact/hooks';

export interface Selection {
  addresses: string[];
  set(addresses: string[], selected: boolean): void;
}

/** The selection lasts from page to page. A change of the filter clears it, so that no action hits an account that the user has lost sight of. */
export function useSelection(filter: unknown[]): Selection {
  const [addresses, setAddresses] = useState<string[]>([]);
  useEffect(() => setAddresses([]), filter);
  return {
    addresses,
    set: (changed, selected) =>
      setAddresses(last => [...last.filter(address => !changed.includes(address)), ...(selected ? changed : [])]),
  };
}
