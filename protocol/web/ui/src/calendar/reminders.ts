// Shows reminders while webmail is open, on any screen. Without an open page, app/worker.ts shows them.
import { loginNeeded } from '../core/http';
import { get } from '../core/jmap';
import { onChange } from '../core/push';
import { go } from '../core/router';
import { toast } from '../kit';
import {
  basics,
  hasCalendars,
  isAttended,
  isOwn,
  loadOwnAddresses,
  type Occurrence,
  occurrencesIn,
  titleOf,
} from './events';
import { t } from './shellWords';
import { day, hour, isoDate, minute, now, parseDuration, show } from './time';
import type { Alert, Calendar, CalendarEvent } from './types';

interface Reminder extends Occurrence {
  due: number;
}

/** A reminder further ahead of its event than this is not shown. */
const lookAhead = 8 * day;
/** A reminder is still shown this late, or later if its event has not begun. The computer may have been asleep. */
const grace = 5 * minute;
const checkEvery = 10_000;
const reloadEvery = 6 * hour;

let reminders: Reminder[] = [];
/** When the reminders have to be loaded again. */
let staleAt = 0;
/** Reminders that were due before the page opened are left out. */
const openedAt = Date.now();
const shown = new Set<string>();

function dueAt({ trigger }: Alert, event: CalendarEvent): number {
  if (trigger.when) return Date.parse(trigger.when);
  return Date.parse(trigger.relativeTo === 'end' ? event.utcEnd : event.utcStart) + parseDuration(trigger.offset);
}

async function load(): Promise<Reminder[]> {
  const calendars = (await get<Calendar>('Calendar')).filter(isOwn);
  const span = { from: now() - hour, to: now() + lookAhead };
  const found = (await occurrencesIn(span, calendars, [...basics, 'alerts'])).filter(({ event }) => event.alerts);
  const addresses = found.length ? await loadOwnAddresses() : [];
  return found
    .filter(({ event }) => isAttended(event, addresses))
    .flatMap(one =>
      Object.values(one.event.alerts ?? {})
        .filter(({ action }) => action !== 'email')
        .map(alert => ({ ...one, due: dueAt(alert, one.event) })),
    );
}

async function remind({ event, from }: Reminder) {
  const date = isoDate(from);
  const open = () => go('calendar', 'day', date);
  const body = show(from, { dateStyle: 'medium', timeStyle: event.showWithoutTime ? undefined : 'short' });
  toast(t.reminder(titleOf(event), body), { seconds: 0, action: { label: t.open, run: open } });
  if (!('Notification' in window) || Notification.permission !== 'granted') return;
  // Other tabs and the service worker use the same tag, so the user sees only one notification.
  const options = { body, tag: `${event.uid}/${event.utcStart}`, icon: '/icons/192.png', data: { day: date } };
  const registration = await navigator.serviceWorker?.getRegistration();
  if (registration?.active) return registration.showNotification(titleOf(event), options);
  new Notification(titleOf(event), options).onclick = () => {
    focus();
    open();
  };
}

function isDue({ due, event }: Reminder): boolean {
  const lastChance = Math.max(due + grace, Date.parse(event.utcStart));
  return due > openedAt - grace && due <= Date.now() && Date.now() < lastChance;
}

async function check() {
  if (!hasCalendars() || loginNeeded.peek()) return;
  if (Date.now() >= staleAt) {
    staleAt = Date.now() + reloadEvery;
    reminders = await load().catch(() => {
      staleAt = Date.now() + grace;
      return reminders;
    });
  }
  for (const reminder of reminders.filter(isDue)) {
    const key = `${reminder.event.uid}/${reminder.event.utcStart}/${reminder.due}`;
    if (shown.has(key)) continue;
    shown.add(key);
    remind(reminder).catch(console.warn);
  }
}

/** The first request comes after some seconds, so that it does not delay the inbox. */
export function startReminders() {
  setInterval(check, checkEvery);
  onChange('CalendarEvent', () => {
    staleAt = 0;
  });
}
