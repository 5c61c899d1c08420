// Writes events. A change to an occurrence applies to that one, to the following ones, or to the whole series.
import { useState } from 'preact/hooks';
import { get, set } from '../core/jmap';
import { common } from '../core/words';
import type { Answer } from '../invitations/event';
import { ask, confirm, Dialog, Form, RadioGroup, toast } from '../kit';
import { attendeesOf, isRoom, namesOf, type Occurrence, queryEvents } from './events';
import { followsStart, movedRule, nthWeekdayIn, patternOf } from './rule';
import { inviteeOf, isInvitation, refresh, shownTitle } from './store';
import {
  day,
  formatDuration,
  instantOf,
  localDateTime,
  parseWall,
  type Span,
  startOfDay,
  timeOfDay,
  usableZone,
  type Wall,
  wallAt,
} from './time';
import type { CalendarEvent, Rule } from './types';
import { t } from './words';

export type Scope = 'one' | 'following' | 'all';
export type Patch = Partial<CalendarEvent> & Record<string, unknown>;

export const ruleOf = (event: CalendarEvent) =>
  event['quorumail:series']?.recurrenceRule ?? event.recurrenceRule ?? null;

function ScopeDialog({ title, scopes, close }: { title: string; scopes: Scope[]; close: (scope?: Scope) => void }) {
  const [scope, setScope] = useState(scopes[0]);
  const options = scopes.map((one): [Scope, string] => [one, t[one]]);
  return (
    <Dialog title={title} onClose={close}>
      <Form action={t.ok} onCancel={close} onSubmit={() => close(scope)}>
        <RadioGroup label={t.appliesTo} value={scope} onValue={setScope} options={options} />
      </Form>
    </Dialog>
  );
}

/** Asks which occurrences are meant, if there is a choice. It returns undefined if the user cancels. */
export async function askScope(event: CalendarEvent, title: string, offered: Scope[]): Promise<Scope | undefined> {
  if (!event.recurrenceId) return 'all';
  const isFirst = event['quorumail:series']?.start === event.recurrenceId;
  // Only the organizer can divide a series.
  const scopes = offered.filter(scope => scope !== 'following' || (!isFirst && ruleOf(event) && !isInvitation(event)));
  return scopes.length === 1 ? scopes[0] : ask<Scope>(close => <ScopeDialog {...{ title, scopes, close }} />);
}

const write = (args: object, scope?: Scope) =>
  set<CalendarEvent>('CalendarEvent', {
    ...args,
    sendSchedulingMessages: true,
    ...(scope === 'following' && { 'quorumail:thisAndFollowing': true }),
  }).finally(refresh);

/** Returns the properties for a span on the clock of `zone`. A zone of null is floating time. */
export function timing({ from, to }: Span, allDay: boolean, zone: string | null): Patch {
  const exact = instantOf(to, usableZone(zone)) - instantOf(from, usableZone(zone));
  const duration = allDay ? `P${(to - from) / day}D` : formatDuration(Math.max(0, exact));
  return { start: localDateTime(from), duration, timeZone: allDay ? null : zone, showWithoutTime: allDay };
}

/** Returns the id of the new event. */
export async function createEvent(event: Patch): Promise<string> {
  try {
    return (await write({ create: { event } })).created?.event.id ?? '';
  } catch (error) {
    // The request may have been repeated after its answer was lost.
    const [existing] = await queryEvents({ filter: { uid: event.uid } }, ['uid']);
    if (existing) return existing.id;
    throw error;
  }
}

/** Returns where a series begins after one of its occurrences has moved. */
function movedStart(seriesStart: Wall, from: Wall, to: Wall, rule?: Rule | null): Wall {
  const days = startOfDay(to) - startOfDay(from);
  const nth = /^(nth|last)$/.test(patternOf(rule)) && rule?.byDay?.[0];
  return (nth && days ? nthWeekdayIn(seriesStart, nth) : startOfDay(seriesStart) + days) + timeOfDay(to);
}

/** Turns a change of one occurrence into a change of its series. The server moves the exceptions along. */
function seriesPatch(event: CalendarEvent, patch: Patch): Patch {
  const series = event['quorumail:series'];
  if (!series || !patch.start) return patch;
  const [first, from, to] = [series.start, event.start, patch.start].map(parseWall);
  const rule = patch.recurrenceRule === undefined ? series.recurrenceRule : patch.recurrenceRule;
  return { ...patch, start: localDateTime(movedStart(first, from, to, rule)) };
}

/** Returns the id of the event or series that has the change. */
export async function updateEvent(event: CalendarEvent, patch: Patch, scope: Scope): Promise<string> {
  if (scope === 'all') {
    const id = event.baseEventId ?? event.id;
    await write({ update: { [id]: seriesPatch(event, patch) } });
    return id;
  }
  const change = scope === 'one' ? { ...patch, recurrenceRule: undefined } : patch;
  const { updated } = await write({ update: { [event.id]: change } }, scope);
  return (scope === 'following' && updated?.[event.id]?.baseEventId) || event.id;
}

/** Tells the user what the rooms of a saved event have answered. */
export async function reportRooms(id: string) {
  const [event] = await get<CalendarEvent>('CalendarEvent', { ids: [id], properties: ['participants'] });
  const rooms = attendeesOf(event).filter(isRoom);
  const names = (...statuses: string[]) => namesOf(rooms.filter(({ status }) => statuses.includes(status)));
  if (names('accepted')) toast(t.roomAccepted(names('accepted')));
  if (names('needs-action', 'tentative')) toast(t.roomWaiting(names('needs-action', 'tentative')));
  if (names('declined')) toast(t.roomDeclined(names('declined')), { error: true, seconds: 0 });
}

/** Gives an occurrence the times to which it was dragged, which are in the browser's zone. */
export async function moveEvent({ event }: Occurrence, span: Span) {
  const zone = event.timeZone ?? null;
  const convert = (wall: Wall) => (event.showWithoutTime ? wall : wallAt(instantOf(wall), usableZone(zone)));
  const [before, from] = [parseWall(event.start), convert(span.from)];
  const patch = timing({ from, to: convert(span.to) }, !!event.showWithoutTime, zone);
  const rule = ruleOf(event);
  const moved = movedRule(rule, before, from);
  if (moved !== rule) patch.recurrenceRule = moved;
  const seriesCanFollow = followsStart(rule) || startOfDay(before) === startOfDay(from);
  const scope = await askScope(event, t.changeSeries, seriesCanFollow ? ['one', 'following', 'all'] : ['one']);
  if (!scope) return;
  const id = await updateEvent(event, patch, scope);
  if (attendeesOf(event).some(isRoom)) await reportRooms(id);
}

/** Asks first, and reports whether the event was deleted. */
export async function deleteEvent(event: CalendarEvent): Promise<boolean> {
  const title = t.deleteIt(shownTitle(event));
  const text = isInvitation(event) ? t.organizerIsTold : attendeesOf(event).length ? t.guestsAreTold : undefined;
  if (!event.recurrenceId && !(await confirm({ title, text, action: common.delete, danger: true }))) return false;
  const scope = await askScope(event, title, ['one', 'following', 'all']);
  if (!scope) return false;
  await write({ destroy: [scope === 'all' ? (event.baseEventId ?? event.id) : event.id] }, scope);
  toast(t.deleted);
  return true;
}

/** Answers for the owner of the event's calendar, and reports whether it did. */
export async function answerEvent(event: CalendarEvent, answer: Answer): Promise<boolean> {
  const key = inviteeOf(event)?.key;
  const scope = key && (await askScope(event, t.answerSeries, ['all', 'one']));
  if (scope) await updateEvent(event, { [`participants/${key}/participationStatus`]: answer }, scope);
  return !!scope;
}
