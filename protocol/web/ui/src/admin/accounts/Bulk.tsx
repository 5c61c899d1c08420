// Selecting accounts in the list.
import './bulk.css';
import { useEffect, useState } from 'preact/hooks';
import type { Account } from '../api.gen';
import { ActionButton, Checkbox } from '../kit';
import { bulkActions } from './bulkActions';
import { report } from './bulkReport';
import { t } from './bulkWords';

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

export const SelectBox = ({ selection, address }: { selection: Selection; address: string }) => (
  <Checkbox
    label={t.select(address)}
    hideLabel
    value={selection.addresses.includes(address)}
    onValue={on => selection.set([address], on)}
  />
);

export function BulkBar({ selection, shown }: { selection: Selection; shown: Account[] }) {
  const { addresses } = selection;
  const page = shown.map(account => account.address);
  if (!page.length) return null;
  return (
    <div class="row wrap bulk-bar">
      <Checkbox
        label={t.selectPage}
        value={page.every(address => addresses.includes(address))}
        onValue={on => selection.set(page, on)}
      />
      {addresses.length > 0 && (
        <>
          <b role="status">{t.selected(addresses.length)}</b>
          {bulkActions(addresses).map(({ label, danger, run }) => (
            <ActionButton
              key={label}
              kind={danger ? 'danger' : undefined}
              run={() => run().then(results => report(results, selection))}
            >
              {label}
            </ActionButton>
          ))}
        </>
      )}
    </div>
  );
}
