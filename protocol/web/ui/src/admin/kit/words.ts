import { words } from '../../core/words';

/** Words that many screens need. */
export const terms = words('admin.common', {
  actions: 'Actions',
  address: 'Address',
  all: 'All',
  copied: 'Copied',
  copy: 'Copy',
  domain: 'Domain',
  done: 'Done',
  name: 'Name',
  never: 'Never',
  next: 'Next page',
  no: 'No',
  none: 'None',
  noMatch: 'No results.',
  onePerLine: 'One per line.',
  previous: 'Previous page',
  range: '{1}–{2} of {3}',
  remove: 'Remove',
  removed: 'Removed',
  removeIt: 'Remove {1}?',
  search: 'Search',
  state: 'Status',
  time: 'Time',
  typeIt: 'To confirm, type {1}',
  yes: 'Yes',
});

/** Returns the label for a value that the server sent, or the value itself if the table has none. */
export function labelFor(table: object, value: string): string {
  const label: unknown = Object.hasOwn(table, value) && Reflect.get(table, value);
  return typeof label === 'string' ? label : value;
}
