// The third script: the calendar screen. Importing more.ts keeps shared code in the second script (see build.mjs).
import '../more';

/** Put in front of this script by build.mjs, from calendar.css. */
declare const CALENDAR_CSS: string;

document.head.appendChild(document.createElement('style')).textContent = CALENDAR_CSS;

export { CalendarScreen } from './CalendarScreen';
