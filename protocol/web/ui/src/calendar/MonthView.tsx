// The month view.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { DateButton } from './DateButton';
import { DayRow } from './DayRow';
import { stopScrolling } from './drag';
import type { Occurrence } from './events';
import { LunarDay } from './LunarDay';
import { day, dayOfMonth, daysOf, type Span, show, startOfMonth, type Wall } from './time';

/** The heights of a day's number and of a lane in rem, as in views.css. */
const [headingRem, laneRem] = [1.875, 1.5625];

export function MonthView({ span, date, occurrences }: { span: Span; date: Wall; occurrences: Occurrence[] }) {
  const area = useRef<HTMLDivElement>(null);
  const [heightRem, setHeightRem] = useState(40);
  useLayoutEffect(() => {
    const rem = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
    const observer = new ResizeObserver(([{ contentRect }]) => setHeightRem(contentRect.height / rem));
    if (area.current) observer.observe(area.current);
    return () => observer.disconnect();
  }, []);
  const dates = daysOf(span);
  const weeks = dates.filter((_, i) => i % 7 === 0);
  const maxLanes = Math.max(2, Math.floor((heightRem / weeks.length - headingRem) / laneRem));
  const heading = (one: Wall) => (
    <DateButton date={one} outside={startOfMonth(one) !== startOfMonth(date)}>
      <span class="cal-number">{dayOfMonth(one)}</span>
      <LunarDay date={one} withMonth={one === span.from} />
    </DateButton>
  );
  return (
    <>
      <div class="cal-weekdays muted" aria-hidden="true">
        {dates.slice(0, 7).map(one => (
          <span key={one}>{show(one, { weekday: 'short' })}</span>
        ))}
      </div>
      <div ref={area} class="cal-month" onTouchMove={stopScrolling}>
        {weeks.map(from => (
          <DayRow key={from} row={{ from, to: from + 7 * day }} {...{ occurrences, maxLanes, heading }} />
        ))}
      </div>
    </>
  );
}
