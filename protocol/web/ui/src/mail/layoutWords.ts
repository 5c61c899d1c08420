import { words } from '../core/words';

export const t = words('layout', {
  sort: 'Sort',
  view: 'Layout',
  density: 'Density',
  readingPane: 'Reading pane',
  resize: 'Resize the reading pane',
  actions: 'Conversation actions',
  newTab: 'Open in new tab',
});

export const orderNames = words('layout.orders', {
  newest: 'Newest first',
  oldest: 'Oldest first',
  unread: 'Unread first',
  from: 'Sender (A–Z)',
  to: 'Recipient (A–Z)',
  subject: 'Subject (A–Z)',
  size: 'Largest first',
});

export const densityNames = words('layout.densities', {
  comfortable: 'Comfortable',
  standard: 'Default',
  compact: 'Compact',
});

export const paneNames = words('layout.panes', {
  right: 'Reading pane on the right',
  below: 'Reading pane below',
  off: 'No reading pane',
});

/** Returns the choices of one of these tables, as pairs of value and label. */
export const choices = <T extends string>(names: Record<T, string>) => Object.entries(names) as [T, string][];
