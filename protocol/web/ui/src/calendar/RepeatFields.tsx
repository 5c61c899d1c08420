// The editor's fields for the recurrence rule.
import { useState } from 'preact/hooks';
import { frequencies, t as invitation } from '../invitations/words';
import { Select, TextField } from '../kit';
import type { Editing } from './fields';
import { lunarText } from './LunarDay';
import { weekOrder } from './period';
import {
  describeRule,
  inLastWeek,
  type Pattern,
  patternOf,
  ruleFor,
  weekdayCodes,
  weekdayName,
  weekOfMonth,
} from './rule';
import { DateField } from './TimeFields';
import { day, dayOfMonth, localDateTime, parseWall, startOfDay, startOfMonth, type Wall, weekdayOf } from './time';
import type { Rule } from './types';
import { repeat as t } from './words';

function patternOptions(start: Wall, rule: Rule | null): [Pattern, string][] {
  const weekday = weekdayName(weekdayCodes[weekdayOf(start)], 'long');
  const monthly = (detail: string) => `${frequencies.monthly(1)} · ${detail}`;
  const current = patternOf(rule);
  const all: [Pattern, string, offered?: boolean][] = [
    ['none', t.none],
    ['daily', frequencies.daily(1)],
    ['weekly', frequencies.weekly(1)],
    ['monthly', monthly(t.onDay(dayOfMonth(start)))],
    ['nth', monthly(t.nthDay(weekOfMonth(start), weekday)), weekOfMonth(start) < 5],
    ['last', monthly(t.lastDay(weekday)), inLastWeek(start)],
    ['yearly', frequencies.yearly(1)],
    ['lunar', t.lunar],
    ['other', rule ? describeRule(rule) : '', false],
  ];
  return all
    .filter(([pattern, , offered = true]) => offered || pattern === current)
    .map(([pattern, text]) => [pattern, text]);
}

export function RepeatFields({ fields: { rule, from }, change }: Editing) {
  const pattern = patternOf(rule);
  const update = (changed: Partial<Rule>) => rule && change({ rule: { ...rule, ...changed } });
  return (
    <>
      <Select
        label={invitation.repeats}
        hint={pattern === 'lunar' ? lunarText(from) : undefined}
        value={pattern}
        onValue={chosen => change({ rule: ruleFor(chosen, from, rule) })}
        options={patternOptions(from, rule)}
      />
      {rule && pattern === 'weekly' && <Weekdays rule={rule} start={from} update={update} />}
      {rule && (
        <div class="cal-rule">
          {pattern !== 'lunar' && pattern !== 'other' && (
            <CountField
              label={t[rule.frequency as 'daily']}
              value={rule.interval ?? 1}
              onValue={interval => update({ interval })}
            />
          )}
          <Ending rule={rule} start={from} update={update} />
        </div>
      )}
    </>
  );
}

interface Props {
  rule: Rule;
  start: Wall;
  update: (changed: Partial<Rule>) => void;
}

function Weekdays({ rule, start, update }: Props) {
  const chosen = rule.byDay?.map(one => one.day) ?? [weekdayCodes[weekdayOf(start)]];
  function toggle(code: string) {
    const codes = weekdayCodes.filter(other => chosen.includes(other) !== (other === code));
    if (codes.length) update({ byDay: codes.map(one => ({ day: one })) });
  }
  return (
    <fieldset class="cal-segments" aria-label={t.weekdays}>
      {weekOrder()
        .map(weekday => weekdayCodes[weekday])
        .map(code => (
          <button key={code} type="button" aria-pressed={chosen.includes(code)} onClick={() => toggle(code)}>
            {weekdayName(code, 'short')}
          </button>
        ))}
    </fieldset>
  );
}

/** It keeps its own text, so that it can be empty while the user types. */
function CountField({ label, value, onValue }: { label: string; value: number; onValue: (value: number) => void }) {
  const [text, setText] = useState(String(value));
  function take(typed: string) {
    setText(typed);
    if (/^[1-9]\d*$/.test(typed)) onValue(+typed);
  }
  return <TextField type="number" required min={1} max={9999} label={label} value={text} onValue={take} />;
}

function Ending({ rule: { count, until }, start, update }: Props) {
  const endOfDay = (wall: Wall) => localDateTime(startOfDay(wall) + day - 1000);
  const choose = (kind: string) =>
    update({
      count: kind === 'count' ? 10 : undefined,
      until: kind === 'until' ? endOfDay(startOfMonth(start, 4) - day) : undefined,
    });
  return (
    <>
      <Select
        label={t.ends}
        value={count ? 'count' : until ? 'until' : 'never'}
        onValue={choose}
        options={[
          ['never', t.never],
          ['until', t.onDate],
          ['count', t.afterCount],
        ]}
      />
      {!!count && <CountField label={t.count} value={count} onValue={times => update({ count: times })} />}
      {until && (
        <DateField label={t.lastDate} value={parseWall(until)} onValue={wall => update({ until: endOfDay(wall) })} />
      )}
    </>
  );
}
