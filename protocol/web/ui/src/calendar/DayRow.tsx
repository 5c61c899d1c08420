// A row of whole days with their events: a week of the month view, or the strip above the hours.
import type { ComponentChildren } from 'preact';
import { dragToCreate, preview } from './drag';
import { EventButton } from './EventButton';
import type { Occurrence } from './events';
import { barsOf, isLong } from './layout';
import { goTo } from './period';
import { shownTitle } from './store';
import { clock, day, daysOf, fullDate, overlaps, type Span, type Wall } from './time';
import { t } from './words';

interface Props {
  row: Span;
  occurrences: Occurrence[];
  /** A day with more events than this shows a link to the rest in its last lane. */
  maxLanes: number;
  heading?: (date: Wall) => ComponentChildren;
}

export function DayRow({ row, occurrences, maxLanes, heading }: Props) {
  const dates = daysOf(row);
  const bars = barsOf(occurrences, row);
  const barsOn = (i: number) => bars.filter(({ first, last }) => first <= i && i <= last);
  const full = dates.map((_, i) => barsOn(i).some(({ lane }) => lane >= maxLanes));
  const shown = bars.filter(({ first, last, lane }) => lane < maxLanes - +full.slice(first, last + 1).includes(true));
  const lanes = Math.min(maxLanes, Math.max(1, ...bars.map(({ lane }) => lane + 1)));
  const target = preview.value?.timed === false ? preview.value : undefined;
  return (
    <div
      class="cal-row"
      style={{ '--days': dates.length, '--lanes': lanes }}
      onPointerDown={down => dragToCreate(down, false)}
    >
      {dates.map((date, i) => (
        <div
          key={date}
          class={target && overlaps(target, { from: date, to: date + day }) ? 'cal-cell target' : 'cal-cell'}
          style={{ gridColumn: i + 1 }}
          data-day={date}
        >
          {heading?.(date)}
        </div>
      ))}
      {shown.map(({ occurrence, first, last, lane }) => (
        <EventButton
          key={occurrence.event.id}
          occurrence={occurrence}
          shape={isLong(occurrence) || last > first ? 'bar' : 'line'}
          style={{ gridColumn: `${first + 1} / ${last + 2}`, gridRow: `${lane + 2}` }}
          resizable={occurrence.event.showWithoutTime && occurrence.to <= row.to}
        >
          {!occurrence.event.showWithoutTime && <span class="cal-clock">{clock(occurrence.from)}</span>}
          <span class="clip">{shownTitle(occurrence.event)}</span>
        </EventButton>
      ))}
      {dates.map((date, i) => {
        const hidden = barsOn(i).filter(bar => !shown.includes(bar)).length;
        return (
          hidden > 0 && (
            <button
              key={`more ${date}`}
              type="button"
              class="cal-more clip"
              style={{ gridColumn: i + 1, gridRow: `${maxLanes + 1}` }}
              aria-label={`${t.more(hidden)}, ${fullDate(date)}`}
              onPointerDown={down => down.stopPropagation()}
              onClick={() => goTo('day', date)}
            >
              {t.more(hidden)}
            </button>
          )
        );
      })}
    </div>
  );
}
