// Selecting accounts in the list.
import './bulk.css';
import type { Account } from '../api.gen';
import { Actions, Checkbox, terms } from '../kit';
import { bulkActions } from './bulkActions';
import { report } from './bulkReport';
import { t } from './bulkWords';
import type { Selection } from './selection';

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
  const items = bulkActions(addresses).map(({ run, ...item }) => ({
    ...item,
    run: () => run().then(results => report(results, selection)),
  }));
  const all = page.every(address => addresses.includes(address));
  return (
    <div class="row bulk-bar">
      <Checkbox
        label={t.selectPage}
        hideLabel={addresses.length > 0}
        value={all}
        onValue={on => selection.set(page, on)}
      />
      <b role="status">{addresses.length > 0 && t.selected(addresses.length)}</b>
      {addresses.length > 0 && (
        <>
          <span class="muted" aria-hidden="true">
            · {terms.actions}
          </span>
          <Actions of={t.selected(addresses.length)} items={items} />
        </>
      )}
    </div>
  );
}
