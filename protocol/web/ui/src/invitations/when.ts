// The times of an event in the user's language and zone.
import { locale } from '../core/format';
import type { CalendarEvent } from './event';
import { frequencies, t } from './words';

const isDate = (time: string) => !time.includes('T');

/** A bare date would be read as in UTC, and be another day in America. */
export const toDate = (time: string) => new Date(isDate(time) ? `${time}T12:00` : time);

export function period(start: string, end = start): string {
  const [from, to] = [toDate(start), toDate(end)];
  // RFC 5545 §3.6.1: the end is not a part of the event.
  if (isDate(end)) to.setDate(to.getDate() - 1);
  const clock = isDate(start) ? {} : ({ hour: 'numeric', minute: '2-digit', timeZoneName: start.endsWith('Z') ? 'short' : undefined } as const);
  const format = new Intl.DateTimeFormat(locale.value, { weekday: 'long', day: 'numeric', month: 'long', year: 'numeric', ...clock });
  return (to > from ? format.formatRange(from, to) : format.format(from)) + (isDate(start) || start.endsWith('Z') ? '' : ` (${t.noZone})`);
}

export function repetition({ frequency, interval, weekdays = [], count, until }: NonNullable<CalendarEvent['repeats']>): string {
  const every = frequencies[frequency as keyof typeof frequencies];
  // 2023 began on a Sunday. A single weekday is that of the start, which is shown as it is here rather than at the organizer's.
  const days = weekdays.length > 1 && weekdays.map(day => new Date(2023, 0, 1 + day).toLocaleDateString(locale.value, { weekday: 'long' })).join(', ');
  const last = until && t.until(toDate(until).toLocaleDateString(locale.value, { dateStyle: 'long' }));
  return [every ? every(interval) : t.repeats, days, count && t.times(count), last].filter(Boolean).join(' · ');
}
