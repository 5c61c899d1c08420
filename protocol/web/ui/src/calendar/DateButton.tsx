// The heading of a day, which opens the day view.
import type { ComponentChildren } from 'preact';
import { dayLabel } from './LunarDay';
import { goTo } from './period';
import { today, type Wall } from './time';

export const DateButton = ({
  date,
  outside,
  children,
}: {
  date: Wall;
  outside?: boolean;
  children: ComponentChildren;
}) => (
  <button
    type="button"
    class={outside ? 'cal-date outside' : 'cal-date'}
    aria-current={date === today() && 'date'}
    onPointerDown={down => down.stopPropagation()}
    onClick={() => goTo('day', date)}
  >
    <span class="cal-date-parts" aria-hidden="true">
      {children}
    </span>
    <span class="sr-only">{dayLabel(date)}</span>
  </button>
);
