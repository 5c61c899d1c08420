// What the user's calendar says about the event in a message.
import {
  attendeeAmong,
  attendeesOf,
  basics,
  hasCalendars,
  isAttended,
  isOwn,
  loadOwnAddresses,
  type Occurrence,
  occurrencesIn,
  queryEvents,
} from '../calendar/events';
import { day, parseWall, type Span, type Wall, wallAt } from '../calendar/time';
import type { Calendar, CalendarEvent as StoredEvent } from '../calendar/types';
import { ownerOf } from '../core/ids';
import { call, get } from '../core/jmap';
import type { Email } from '../core/types';
import { type CalendarEvent, calendarOf } from './event';

export interface InCalendar {
  /** Whether the calendar has the event. */
  stored: boolean;
  /** The user's participation status there. */
  answer?: string;
  /** Whether the message has an update, a cancellation or a reply that the calendar lacks. */
  behind: boolean;
  /** The other events for which the user is busy at that time. For a series, only its first date is checked. */
  conflicts: Occurrence[];
  defaultCalendarId?: string;
}

/** A shared mailbox has no calendar in webmail. */
export const usesCalendar = (email: Email) => hasCalendars() && !ownerOf(email.id);

const toWall = (time: string): Wall => (time.endsWith('Z') ? wallAt(Date.parse(time)) : parseWall(time));

/** Only the first days of a very long event are checked. */
const maxSpan = 31 * day;

export function spanOf({ start, end, occurrence }: CalendarEvent): Span | undefined {
  const first = start ?? occurrence;
  if (!first) return undefined;
  const from = toWall(first);
  const to = end ? toWall(end) : from + (first.includes('T') ? 0 : day);
  return { from, to: Math.min(Math.max(to, from + 1000), from + maxSpan) };
}

function isBehind(stored: StoredEvent, { method, sequence, cancelled, attendees: [guest] }: CalendarEvent): boolean {
  const storedSequence = stored.sequence ?? 0;
  if (sequence < storedSequence) return false;
  if (cancelled) return stored.status !== 'cancelled';
  if (method !== 'reply') return method === 'request' && sequence > storedSequence;
  const known = attendeesOf(stored).find(({ email }) => email === guest?.email.toLowerCase());
  return !!known && known.status !== guest.status;
}

export async function lookUp(event: CalendarEvent): Promise<InCalendar> {
  const [all, addresses] = await Promise.all([get<Calendar>('Calendar'), loadOwnAddresses()]);
  const calendars = all.filter(isOwn);
  const properties = [...basics, 'sequence'];
  const span = spanOf(event);
  const [around, [series]] = await Promise.all([
    span ? occurrencesIn(span, calendars, properties) : [],
    calendars.length
      ? queryEvents({ filter: { uid: event.uid, inCalendars: calendars.map(({ id }) => id) } }, properties)
      : [],
  ]);
  const stored = (event.occurrence && around.find(one => one.event.uid === event.uid)?.event) || series;
  const counts = (other: StoredEvent) =>
    calendars.some(one => other.calendarIds[one.id] && one.includeInAvailability !== 'none');
  const blocks = (other: StoredEvent) =>
    other.freeBusyStatus !== 'free' && isAttended(other, addresses) && counts(other);
  return {
    stored: !!stored,
    answer: stored && attendeeAmong(stored, addresses)?.status,
    behind: !!stored && isBehind(stored, event),
    conflicts: around.filter(one => one.event.uid !== event.uid && blocks(one.event)),
    defaultCalendarId: (calendars.find(({ isDefault }) => isDefault) ?? calendars[0])?.id,
  };
}

/** Applies a message that the server did not apply automatically, because it could not verify the sender. */
export const applyMessage = (email: Email) => call('Invitation/answer', { ...calendarOf(email), status: null });

/** Adds an event that asks for no answer, such as a ticket. */
export async function addToCalendar(email: Email, calendarId: string) {
  const args = { blobId: calendarOf(email)?.blobId, calendarId };
  const { failed } = await call<{ failed?: { reason: string }[] }>('CalendarFile/import', args);
  if (failed?.length) throw new Error(failed[0].reason);
}
