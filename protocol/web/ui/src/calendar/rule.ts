// Recurrence rules: the patterns that the editor offers, and their descriptions.
import { frequencies, t as invitation } from '../invitations/words';
import { day, dayOfMonth, parseWall, show, startOfDay, startOfMonth, type Wall, weekdayOf } from './time';
import type { Rule } from './types';
import { repeat as t } from './words';

export const lunarScale = 'quorumail:vietnamese';
export const weekdayCodes = ['su', 'mo', 'tu', 'we', 'th', 'fr', 'sa'];

/** 1 January 2023 was a Sunday. */
export const weekdayName = (code: string, weekday: 'long' | 'short') =>
  show(Date.UTC(2023, 0, 1 + weekdayCodes.indexOf(code)), { weekday });

export type Pattern = 'none' | 'daily' | 'weekly' | 'monthly' | 'nth' | 'last' | 'yearly' | 'lunar' | 'other';

/** Returns the pattern of a rule. It is "other" for a rule of another client that the editor cannot express. */
export function patternOf(rule?: Rule | null): Pattern {
  if (!rule) return 'none';
  if (rule.rscale === lunarScale) return 'lunar';
  const { frequency, byDay = [], byMonthDay = [] } = rule;
  const parts = Object.keys(rule)
    .filter(name => name.startsWith('by'))
    .join();
  if (!parts && /^(daily|weekly|monthly|yearly)$/.test(frequency)) return frequency as Pattern;
  if (parts === 'byDay' && frequency === 'weekly') return 'weekly';
  if (frequency !== 'monthly') return 'other';
  if (parts === 'byMonthDay' && byMonthDay.length === 1 && byMonthDay[0] > 0) return 'monthly';
  const nth = parts === 'byDay' && byDay.length === 1 ? (byDay[0].nthOfPeriod ?? 0) : 0;
  return nth > 0 ? 'nth' : nth === -1 ? 'last' : 'other';
}

export const weekOfMonth = (wall: Wall) => Math.ceil(dayOfMonth(wall) / 7);
export const inLastWeek = (wall: Wall) => wall + 7 * day >= startOfMonth(wall, 1);

/** Returns the rule of a pattern for a series that begins at `start`. It keeps the interval and the end of `former`. */
export function ruleFor(pattern: Pattern, start: Wall, former?: Rule | null): Rule | null {
  if (pattern === 'none') return null;
  if (pattern === 'other') return former ?? null;
  const { interval, count, until } = former ?? {};
  if (pattern === 'lunar') return { frequency: 'yearly', rscale: lunarScale, count, until };
  const rest = { interval, count, until };
  const code = weekdayCodes[weekdayOf(start)];
  if (pattern === 'weekly') return { frequency: 'weekly', byDay: [{ day: code }], ...rest };
  if (pattern !== 'nth' && pattern !== 'last') return { frequency: pattern, ...rest };
  const nthOfPeriod = (pattern === 'last' && inLastWeek(start)) || weekOfMonth(start) > 4 ? -1 : weekOfMonth(start);
  return { frequency: 'monthly', byDay: [{ day: code, nthOfPeriod }], ...rest };
}

/** Reports whether the days of a rule follow from the day on which the series begins. */
export const followsStart = (rule?: Rule | null) => patternOf(rule) !== 'other' && (rule?.byDay?.length ?? 0) < 2;

/** Returns the rule after an occurrence has moved to another day. */
export function movedRule(rule: Rule | null, from: Wall, to: Wall): Rule | null {
  const namesDays = rule?.byDay || rule?.byMonthDay;
  return namesDays && followsStart(rule) && startOfDay(from) !== startOfDay(to)
    ? ruleFor(patternOf(rule), to, rule)
    : rule;
}

/** Returns a text that is equal for rules with the same days, wherever they end. */
const daysKey = (rule?: Rule | null) =>
  JSON.stringify([patternOf(rule), rule?.interval ?? 1, rule?.byDay?.map(one => [one.day, one.nthOfPeriod]).sort()]);

export const sameRule = (a?: Rule | null, b?: Rule | null) =>
  daysKey(a) === daysKey(b) && a?.count === b?.count && a?.until === b?.until;

/** Returns the day in the month of `wall` that a rule such as "the second Tuesday" names. */
export function nthWeekdayIn(wall: Wall, { day: code, nthOfPeriod = 1 }: NonNullable<Rule['byDay']>[number]): Wall {
  const first = startOfMonth(wall, nthOfPeriod < 0 ? 1 : 0);
  const ahead = (weekdayCodes.indexOf(code) - weekdayOf(first) + 7) % 7;
  return first + (ahead + 7 * (nthOfPeriod < 0 ? nthOfPeriod : nthOfPeriod - 1)) * day;
}

export function describeRule(rule: Rule): string {
  const pattern = patternOf(rule);
  const every = Object.hasOwn(frequencies, rule.frequency) && frequencies[rule.frequency as 'daily'];
  const days = (rule.byDay ?? []).map(({ day: code, nthOfPeriod }) => {
    const name = weekdayName(code, 'long');
    return pattern === 'nth' ? t.nthDay(nthOfPeriod ?? 1, name) : pattern === 'last' ? t.lastDay(name) : name;
  });
  return [
    pattern === 'lunar' ? t.lunar : every ? every(rule.interval ?? 1) : t.other,
    pattern === 'other' ? every && t.other : days.join(', '),
    rule.count && invitation.times(rule.count),
    rule.until && invitation.until(show(parseWall(rule.until), { dateStyle: 'long' })),
  ]
    .filter(Boolean)
    .join(' · ');
}
