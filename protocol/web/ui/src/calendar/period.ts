// Which view is shown, and which days. The address says both: #/calendar/week/2027-02-06.
import { computed } from '@preact/signals';
import { locale } from '../core/format';
import { phone, remembered } from '../core/preferences';
import { go, route } from '../core/router';
import { day, isoDate, parseWall, type Span, show, showRange, startOfMonth, today, type Wall, weekdayOf } from './time';

export const views = ['day', 'week', 'month', 'agenda'] as const;
export type View = (typeof views)[number];

export const previousIcon = { path: 'm14 7-5 5 5 5' };

const agendaDays = 30;

/** The view in which the calendar opens. */
export const usualView = remembered<View>('calendarView', phone.peek() ? 'agenda' : 'week');

export function currentPlace(): { view: View; date: Wall } {
  const [, name, text = ''] = route.value;
  const date = /^[12]\d{3}-\d\d-\d\d$/.test(text) ? parseWall(text) : Number.NaN;
  return { view: views.find(view => view === name) ?? usualView.value, date: Number.isNaN(date) ? today() : date };
}

export const goTo = (view: View, date: Wall) => go('calendar', view, isoDate(date));

/** It is Monday in browsers that do not know the region's custom. */
const firstWeekday = computed(() => {
  const region = new Intl.Locale(locale.value) as { getWeekInfo?: () => { firstDay: number } };
  return (region.getWeekInfo?.().firstDay ?? 1) % 7;
});

export const weekOrder = () => Array.from({ length: 7 }, (_, i) => (firstWeekday.value + i) % 7);

const startOfWeek = (date: Wall) => date - ((weekdayOf(date) - firstWeekday.value + 7) % 7) * day;

export function spanOf(view: View, date: Wall): Span {
  if (view === 'day') return { from: date, to: date + day };
  if (view === 'agenda') return { from: date, to: date + agendaDays * day };
  if (view === 'week') return { from: startOfWeek(date), to: startOfWeek(date) + 7 * day };
  return { from: startOfWeek(startOfMonth(date)), to: startOfWeek(startOfMonth(date, 1) - day) + 7 * day };
}

/** Returns a date in the next (1) or the previous (-1) period. */
export function stepped(view: View, date: Wall, direction: number): Wall {
  const { from, to } = spanOf(view, date);
  return view === 'month' ? startOfMonth(date, direction) : date + direction * (to - from);
}

export const monthName = (date: Wall) => show(date, { month: 'long', year: 'numeric' });

export function periodName(view: View, date: Wall): string {
  const { from, to } = spanOf(view, date);
  return view === 'month'
    ? monthName(date)
    : showRange(from, to - day, { dateStyle: phone.value || view !== 'day' ? 'medium' : 'long' });
}
