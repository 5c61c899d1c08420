// The context menu of the conversations in the list.
import { useLayoutEffect, useState } from 'preact/hooks';
import { href } from '../core/router';
import { type Anchor, contextAnchor, type MenuItem, Popup } from '../kit';
import { t as readerWords } from '../reader/words';
import { actionsFor, menuItem } from './conversationActions';
import { t } from './layoutWords';
import type { Listing } from './listing';
import { rowOfEvent } from './rowOfEvent';
import type { Row } from './rows';
import { lastFinished, write } from './ThreadRow';

export function RowMenu({ list }: { list: Listing }) {
  const [open, setOpen] = useState<{ anchor: Anchor; element: HTMLElement; row: Row }>();
  useLayoutEffect(() => {
    function show(event: MouseEvent) {
      const found = rowOfEvent(list, event);
      if (found) setOpen({ ...found, anchor: contextAnchor(event, found.element.querySelector('a') as HTMLElement) });
    }
    document.addEventListener('contextmenu', show);
    return () => document.removeEventListener('contextmenu', show);
  }, [list]);
  useLayoutEffect(() => {
    open?.element.setAttribute('data-menu', '');
    return () => open?.element.removeAttribute('data-menu');
  }, [open]);
  if (!open) return null;
  return (
    <Popup anchor={open.anchor} label={t.actions} items={itemsFor(list, open.row)} onClose={() => setOpen(undefined)} />
  );
}

/** The menu of a selected row acts on the whole selection. */
function itemsFor({ selection, view }: Listing, row: Row): MenuItem[] {
  const several = selection.has(row.threadId) && selection.size > 1;
  const target = several ? selection.target : { view, conversations: [row] };
  const actions = actionsFor(target).map((action, i) => ({ ...menuItem(action, target), startsGroup: i === 0 }));
  if (several) return actions;
  const email = lastFinished(row.emails);
  const modes = ['reply', 'replyAll', 'forward'] as const;
  const answers = email
    ? modes.map(mode => ({ icon: mode, label: readerWords[mode], run: () => write(mode, email.id) }))
    : [];
  const openTab = () => window.open(href(...view.path, row.threadId), '_blank', 'noopener');
  return [...answers, ...actions, { icon: 'plus', label: t.newTab, startsGroup: true, run: openTab }];
}
