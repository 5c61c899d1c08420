// The parts of the list that the first screen can do without.
import type { Signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { mailboxById } from '../core/mailboxes';
import { phone } from '../core/preferences';
import { Menu, type MenuItem } from '../kit';
import { density, readingPane } from './layout';
import { choices, densityNames, orderNames, paneNames, t } from './layoutWords';
import type { Listing } from './listing';
import { orders } from './order';
import { RowMenu } from './RowMenu';
import { watchSwipes } from './swipe';
import { orderKey, type View } from './view';

const sortIcon = { path: 'M8 19V5L4 9m4-4 4 4m4-4v14l-4-4m4 4 4-4' };
const layoutIcon = { path: 'M4 5h16v14H4zm8 0v14M4 10h8m-8 4h8' };

export function ListTools({ list }: { list: Listing }) {
  useLayoutEffect(() => watchSwipes(list), [list]);
  return (
    <>
      {!list.selection.size && (
        <div class="row action-bar">
          <Menu
            icon={layoutIcon}
            label={t.view}
            items={[...radioItems(density, densityNames), ...(phone.value ? [] : radioItems(readingPane, paneNames))]}
          />
          <Menu icon={sortIcon} label={t.sort} items={sortItems(list.view)} />
        </div>
      )}
      <RowMenu list={list} />
    </>
  );
}

function radioItems<T extends string>(setting: Signal<T>, names: Record<T, string>): MenuItem[] {
  return choices(names).map(([value, label], i) => ({
    label,
    checked: value === setting.value,
    startsGroup: i === 0,
    run: () => (setting.value = value),
  }));
}

function sortItems(view: View): MenuItem[] {
  // The rows of Sent and Drafts show the recipients in place of the sender.
  const unused = ['sent', 'drafts'].includes(mailboxById(view.mailboxId)?.role ?? '') ? 'from' : 'to';
  return choices(orderNames)
    .filter(([order]) => order !== unused)
    .map(([order, label]) => ({
      label,
      checked: order === (view.order ?? 'newest'),
      run: () => (orders.value = { ...orders.value, [orderKey(view)]: order }),
    }));
}
