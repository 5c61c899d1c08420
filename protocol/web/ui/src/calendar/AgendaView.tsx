// The agenda: the days that have events, as a list.
import { Icon } from '../kit';
import { DateButton } from './DateButton';
import { EventButton, placeOf } from './EventButton';
import type { Occurrence } from './events';
import { LunarDay } from './LunarDay';
import { shownTitle } from './store';
import { clock, clockRange, day, dayOfMonth, daysOf, overlaps, type Span, show, type Wall } from './time';
import { t } from './words';

function timeOn(date: Wall, occurrence: Occurrence): string {
  const [began, continues] = [occurrence.from < date, occurrence.to > date + day];
  if (occurrence.event.showWithoutTime || (began && continues)) return t.allDay;
  return began ? t.until(clock(occurrence.to)) : continues ? t.from(clock(occurrence.from)) : clockRange(occurrence);
}

export function AgendaView({ span, occurrences }: { span: Span; occurrences: Occurrence[] }) {
  const days = daysOf(span)
    .map(date => ({ date, list: occurrences.filter(one => overlaps(one, { from: date, to: date + day })) }))
    .filter(({ list }) => list.length);
  if (!days.length)
    return (
      <p class="empty">
        <Icon name="calendar" />
        {t.noEvents}
      </p>
    );
  return (
    <ul class="items cal-agenda">
      {days.map(({ date, list }) => (
        <li key={date}>
          <DateButton date={date}>
            <span class="cal-number">{dayOfMonth(date)}</span>
            <span class="muted">
              {show(date, { weekday: 'short' })}, {show(date, { month: 'short' })}
            </span>
            <LunarDay date={date} withMonth />
          </DateButton>
          <div class="grow">
            {list.map(occurrence => (
              <EventButton key={occurrence.event.id} occurrence={occurrence} shape="entry">
                <span class="cal-clock">{timeOn(date, occurrence)}</span>
                <b class="clip">{shownTitle(occurrence.event)}</b>
                <span class="clip muted">{placeOf(occurrence.event)}</span>
              </EventButton>
            ))}
          </div>
        </li>
      ))}
    </ul>
  );
}
