// Dates and times without a zone, and their conversion to and from instants.
import { locale } from '../core/format';

/**
 * What a wall clock shows, as the milliseconds of the same reading in UTC. Every day then has 24
 * hours, so the views need no special cases for daylight saving time.
 */
export type Wall = number;

/** The end is not a part of the span. */
export interface Span {
  from: Wall;
  to: Wall;
}

export const minute = 60_000;
export const hour = 60 * minute;
export const day = 24 * hour;

/** Chromium still reports these zones under their former names. */
const renamed: Record<string, string> = {
  'Asia/Saigon': 'Asia/Ho_Chi_Minh',
  'Asia/Calcutta': 'Asia/Kolkata',
  'Asia/Katmandu': 'Asia/Kathmandu',
  'Asia/Rangoon': 'Asia/Yangon',
  'Europe/Kiev': 'Europe/Kyiv',
};

export const currentName = (zone: string) => renamed[zone] ?? zone;
export const localZone = currentName(Intl.DateTimeFormat().resolvedOptions().timeZone);

const formats = new Map<string, Intl.DateTimeFormat>();

/** Creating a formatter takes far longer than using one. */
function formatter(language: string, options: Intl.DateTimeFormatOptions) {
  const key = language + JSON.stringify(options);
  const known = formats.get(key) ?? new Intl.DateTimeFormat(language, options);
  formats.set(key, known);
  return known;
}

function offsetAt(instant: number, timeZone: string): number {
  const text = formatter('en', { timeZone, timeZoneName: 'longOffset' }).format(instant);
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(text) ?? [];
  return (sign === '-' ? -1 : 1) * (+hours * hour + +minutes * minute);
}

/** Returns the zone, or the browser's zone if the time is floating or the browser does not know the zone. */
export function usableZone(zone?: string | null): string {
  try {
    offsetAt(0, zone ?? localZone);
    return zone ?? localZone;
  } catch {
    return localZone;
  }
}

export const wallAt = (instant: number, zone = localZone): Wall => instant + offsetAt(instant, zone);

/** RFC 5545 §3.3.5: a time that is repeated or skipped has the offset from before the transition. */
export function instantOf(wall: Wall, zone = localZone): number {
  const [before, after] = [wall - day, wall + day].map(near => wall - offsetAt(near, zone));
  return wallAt(before, zone) !== wall && wallAt(after, zone) === wall ? after : before;
}

export const now = () => wallAt(Date.now());
export const startOfDay = (wall: Wall): Wall => Math.floor(wall / day) * day;
export const today = () => startOfDay(now());
export const timeOfDay = (wall: Wall) => wall - startOfDay(wall);
/** Sunday is 0. */
export const weekdayOf = (wall: Wall) => new Date(wall).getUTCDay();
export const dayOfMonth = (wall: Wall) => new Date(wall).getUTCDate();

export function startOfMonth(wall: Wall, monthsLater = 0): Wall {
  const date = new Date(startOfDay(wall));
  return date.setUTCMonth(date.getUTCMonth() + monthsLater, 1);
}

/** Reads a LocalDateTime or a date. The result is NaN if the text is neither. */
export const parseWall = (text: string): Wall => Date.parse(text.includes('T') ? `${text}Z` : `${text}T00:00Z`);
export const localDateTime = (wall: Wall) => new Date(wall).toISOString().slice(0, 19);
export const isoDate = (wall: Wall) => localDateTime(wall).slice(0, 10);
export const utcDateTime = (instant: number) => `${localDateTime(instant)}Z`;

/** Reads a signed duration into milliseconds. A day counts as 24 hours. */
export function parseDuration(text = ''): number {
  const [, sign, ...counts] = /^([+-])?P(?:(\d+)W)?(?:(\d+)D)?T?(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(text) ?? [];
  const total = [7 * day, day, hour, minute, 1000].reduce((sum, unit, i) => sum + unit * +(counts[i] ?? 0), 0);
  return sign === '-' ? -total : total;
}

/** Writes an exact duration. It uses no days, because those follow the wall clock. */
export function formatDuration(ms: number): string {
  const minutes = Math.round(Math.abs(ms) / minute);
  const [h, m] = [Math.floor(minutes / 60), minutes % 60];
  return `${ms < 0 ? '-' : ''}PT${h ? `${h}H` : ''}${m || !h ? `${m}M` : ''}`;
}

const wallFormatter = (options: Intl.DateTimeFormatOptions) => formatter(locale.value, { ...options, timeZone: 'UTC' });

export const show = (wall: Wall, options: Intl.DateTimeFormatOptions) => wallFormatter(options).format(wall);
export const showRange = (from: Wall, to: Wall, options: Intl.DateTimeFormatOptions) =>
  wallFormatter(options).formatRange(from, Math.max(from, to));
export const clock = (wall: Wall) => show(wall, { timeStyle: 'short' });
export const clockRange = ({ from, to }: Span) => (to > from ? `${clock(from)} – ${clock(to)}` : clock(from));
export const fullDate = (wall: Wall) => show(wall, { dateStyle: 'full' });

/** Reports whether two spans overlap. A span without length counts at its start. */
export const overlaps = (a: Span, b: Span) =>
  a.from < Math.max(b.to, b.from + 1) && b.from < Math.max(a.to, a.from + 1);

export const daysOf = ({ from, to }: Span) => Array.from({ length: (to - from) / day }, (_, i) => from + i * day);
