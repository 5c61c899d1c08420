import assert from 'node:assert/strict';
import { test } from 'node:test';
import { barsOf, blocksOf } from '../src/calendar/layout';
import { lunarDate } from '../src/calendar/lunar';
import { periodName, spanOf, stepped } from '../src/calendar/period';
import { describeRule, movedRule, nthWeekdayIn, patternOf, ruleFor } from '../src/calendar/rule';
import {
  formatDuration,
  hour,
  instantOf,
  isoDate,
  minute,
  parseDuration,
  parseWall,
  utcDateTime,
} from '../src/calendar/time';

const tuesday = parseWall('2030-01-29');

test('time: a skipped or repeated hour has the offset from before the transition', () => {
  const inNewYork = (text: string) => utcDateTime(instantOf(parseWall(text), 'America/New_York'));
  assert.equal(inNewYork('2007-03-11T02:30'), '2007-03-11T07:30:00Z');
  assert.equal(inNewYork('2007-03-11T12:00'), '2007-03-11T16:00:00Z');
  assert.equal(inNewYork('2007-11-04T01:30'), '2007-11-04T05:30:00Z');
});

test('time: durations', () => {
  assert.equal(parseDuration('P1W1DT1H30M'), 193.5 * hour);
  assert.equal(parseDuration('-PT10M'), -10 * minute);
  assert.deepEqual([0, -90 * minute, 48 * hour].map(formatDuration), ['PT0M', '-PT1H30M', 'PT48H']);
});

test('periods: a month is shown in whole weeks, and stepping skips none', () => {
  assert.deepEqual(Object.values(spanOf('month', tuesday)).map(isoDate), ['2029-12-31', '2030-02-04']);
  assert.equal(isoDate(stepped('month', parseWall('2030-01-31'), 1)), '2030-02-01');
  assert.equal(isoDate(stepped('week', tuesday, -1)), '2030-01-22');
});

test('periods: the name of a week is short enough for the toolbar', () => {
  assert.match(periodName('week', tuesday), /^28 Jan\s–\s3 Feb 2030$/);
});

test('recurrence: each pattern of the editor is recognized again', () => {
  for (const pattern of ['none', 'daily', 'weekly', 'monthly', 'nth', 'last', 'yearly', 'lunar'])
    assert.equal(patternOf(ruleFor(pattern, parseWall('2030-01-25'))), pattern);
  assert.equal(patternOf(ruleFor('nth', tuesday)), 'last', 'not every month has a fifth Tuesday');
  assert.equal(patternOf({ frequency: 'monthly', byMonthDay: [1, 15] }), 'other');
});

test('recurrence: a rule follows its event to another day, unless it names several', () => {
  const thursday = parseWall('2030-01-31');
  const moved = movedRule({ frequency: 'weekly', byDay: [{ day: 'tu' }], count: 4 }, tuesday, thursday);
  assert.deepEqual([moved.byDay, moved.count], [[{ day: 'th' }], 4]);
  const twice = { frequency: 'weekly', byDay: [{ day: 'tu' }, { day: 'fr' }] };
  assert.equal(movedRule(twice, tuesday, thursday), twice);
});

test('recurrence: the nth weekday of a month', () => {
  assert.equal(isoDate(nthWeekdayIn(tuesday, { day: 'tu', nthOfPeriod: 2 })), '2030-01-08');
  assert.equal(isoDate(nthWeekdayIn(tuesday, { day: 'fr', nthOfPeriod: -1 })), '2030-01-25');
});

test('recurrence: descriptions', () => {
  const rule = { frequency: 'monthly', interval: 2, byDay: [{ day: 'fr', nthOfPeriod: -1 }] };
  assert.equal(describeRule(rule), 'Every 2 months · last Friday of the month');
  assert.equal(describeRule({ frequency: 'constructor' }), 'Custom rule');
});

// TestLunarDatesAgreeWithTheServer compares all years.
test('lunar dates: Tết in Vietnam, and a leap month', () => {
  const cases = { '2007-02-17': [1, 1, false], '2030-02-02': [1, 1, false], '2025-07-25': [1, 6, true] };
  for (const [date, want] of Object.entries(cases)) {
    const { day, month, leap } = lunarDate(parseWall(date));
    assert.deepEqual([day, month, leap], want, date);
  }
});

const between = ([from, to]: number[]) => ({ event: {}, from: tuesday + from * hour, to: tuesday + to * hour });

test('layout: events that overlap share the width', () => {
  const blocks = blocksOf(
    [
      [9, 11],
      [10, 12],
      [11, 12],
      [12, 13],
    ].map(between),
    tuesday,
  );
  assert.deepEqual(
    blocks.map(({ column, columns }) => `${column}/${columns}`),
    ['0/2', '1/2', '0/2', '0/1'],
  );
});

test('layout: long events take the top lanes', () => {
  const bars = barsOf(
    [
      [9, 10],
      [-24, 48],
      [60, 61],
    ].map(between),
    between([0, 72]),
  );
  assert.deepEqual(
    bars.map(({ first, last, lane }) => [first, last, lane]),
    [
      [0, 1, 0],
      [0, 0, 1],
      [2, 2, 0],
    ],
  );
});
