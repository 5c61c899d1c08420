// The day view and the week view.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { locale } from '../core/format';
import { DateButton } from './DateButton';
import { DayRow } from './DayRow';
import { dragToCreate, preview, stopScrolling } from './drag';
import { EventButton, placeOf } from './EventButton';
import type { Occurrence } from './events';
import { LunarDay } from './LunarDay';
import { blocksOf, isLong, partIn } from './layout';
import { shownTitle } from './store';
import {
  clock,
  clockRange,
  day,
  dayOfMonth,
  daysOf,
  hour,
  now,
  overlaps,
  type Span,
  show,
  timeOfDay,
  today,
  type Wall,
} from './time';

const firstShownHour = 6.75;
const hours = Array.from({ length: 23 }, (_, i) => (i + 1) * hour);

const percent = (ms: number) => `${(100 * ms) / day}%`;
const extent = ({ from, to }: Span) => ({ top: percent(timeOfDay(from)), height: percent(to - from) });

export function HoursView({ span, occurrences }: { span: Span; occurrences: Occurrence[] }) {
  const scroller = useRef<HTMLDivElement>(null);
  const grid = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => scroller.current?.scrollTo(0, ((grid.current?.offsetHeight ?? 0) * firstShownHour) / 24), []);
  const dates = daysOf(span);
  const timed = occurrences.filter(one => !isLong(one));
  const { hour12 } = new Intl.DateTimeFormat(locale.value, { hour: 'numeric' }).resolvedOptions();
  return (
    <div ref={scroller} class="cal-hours-view" style={{ '--days': dates.length }} onTouchMove={stopScrolling}>
      <div class="cal-head">
        <div class="cal-head-days">
          {dates.map(date => (
            <DateButton key={date} date={date}>
              <span class="muted">{show(date, { weekday: 'short' })}</span>
              <span class="cal-number">{dayOfMonth(date)}</span>
              <LunarDay date={date} withMonth={date === span.from} />
            </DateButton>
          ))}
        </div>
        <DayRow
          row={span}
          occurrences={occurrences.filter(isLong)}
          maxLanes={dates.length > 1 ? 3 : Number.POSITIVE_INFINITY}
        />
      </div>
      <div ref={grid} class="cal-hours" onPointerDown={down => dragToCreate(down, true)}>
        {hours.map(time => (
          <span key={time} class="cal-hour muted" style={{ top: percent(time) }} aria-hidden="true">
            {hour12 ? show(time, { hour: 'numeric' }) : clock(time)}
          </span>
        ))}
        {dates.map(date => (
          <Column key={date} date={date} occurrences={timed} />
        ))}
      </div>
    </div>
  );
}

function Column({ date, occurrences }: { date: Wall; occurrences: Occurrence[] }) {
  const target = preview.value?.timed && overlaps(preview.value, { from: date, to: date + day }) && preview.value;
  return (
    <div class="cal-column" data-hours={date}>
      {blocksOf(occurrences, date).map(({ occurrence, column, columns, ...part }) => (
        <EventButton
          key={occurrence.event.id}
          occurrence={occurrence}
          shape="block"
          style={{ ...extent(part), '--column': column, '--columns': columns }}
          resizable={occurrence.to <= date + day}
        >
          <b>{shownTitle(occurrence.event)}</b>
          <span class="cal-clock">{clockRange(occurrence)}</span>
          <span class="cal-clock">{placeOf(occurrence.event)}</span>
        </EventButton>
      ))}
      {target && (
        <div class="cal-preview" style={extent(partIn(target, date))}>
          {clockRange(target)}
        </div>
      )}
      {date === today() && <div class="cal-now" style={{ top: percent(timeOfDay(now())) }} />}
    </div>
  );
}
