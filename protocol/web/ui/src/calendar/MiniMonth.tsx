// The small month in the side panel, for jumping to a day. It is one tab stop, and the arrow keys move within it.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { IconButton } from '../kit';
import { dayLabel } from './LunarDay';
import { goTo, monthName, previousIcon, spanOf, type View } from './period';
import { day, dayOfMonth, daysOf, show, startOfMonth, today, type Wall } from './time';
import { t } from './words';

const steps: Record<string, number> = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 };

export function MiniMonth({ view, date }: { view: View; date: Wall }) {
  const [cursor, setCursor] = useState(date);
  const grid = useRef<HTMLDivElement>(null);
  const movedByKey = useRef(false);
  useEffect(() => setCursor(date), [date]);
  useLayoutEffect(() => {
    if (movedByKey.current) grid.current?.querySelector<HTMLElement>('[tabindex="0"]')?.focus();
    movedByKey.current = false;
  }, [cursor]);
  function onKeyDown(event: KeyboardEvent) {
    if (!steps[event.key]) return;
    event.preventDefault();
    movedByKey.current = true;
    setCursor(cursor + steps[event.key] * day);
  }
  const { from } = spanOf('month', cursor);
  const dates = daysOf({ from, to: from + 42 * day });
  const marked = spanOf(view === 'week' ? 'week' : 'day', date);
  const classOf = (one: Wall) =>
    `${marked.from <= one && one < marked.to ? 'marked' : ''} ${startOfMonth(one) === startOfMonth(cursor) ? '' : 'muted'}`;
  return (
    <div class="cal-mini">
      <div class="row">
        <b class="grow clip">{monthName(cursor)}</b>
        <IconButton icon={previousIcon} label={t.previousMonth} onClick={() => setCursor(startOfMonth(cursor, -1))} />
        <IconButton icon="right" label={t.nextMonth} onClick={() => setCursor(startOfMonth(cursor, 1))} />
      </div>
      <div ref={grid} class="cal-mini-days">
        {dates.slice(0, 7).map(one => (
          <span key={`name ${one}`} class="muted" aria-hidden="true">
            {show(one, { weekday: 'narrow' })}
          </span>
        ))}
        {dates.map(one => (
          <button
            key={one}
            type="button"
            class={classOf(one)}
            tabIndex={one === cursor ? 0 : -1}
            aria-label={dayLabel(one)}
            aria-current={one === today() && 'date'}
            onKeyDown={onKeyDown}
            onClick={() => goTo(view, one)}
          >
            {dayOfMonth(one)}
          </button>
        ))}
      </div>
    </div>
  );
}
