// The labels that the second script needs. Those in words.ts load only with the calendar screen.
import { words } from '../core/words';

export const t = words('calendarShell', {
  calendar: 'Calendar',
  reloadFirst: 'Webmail has been updated. Reload the page to open the calendar.',
  notLoaded: 'The calendar could not be loaded.',
  reminder: 'Reminder: {1} · {2}',
  open: 'Open calendar',
});
