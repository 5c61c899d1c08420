// The free/busy grid of the organizer, the guests and the rooms, with suggested times.
import { useState } from 'preact/hooks';
import { nameOf } from '../core/format';
import type { Address } from '../core/types';
import { ask, Button, Dialog, Form, IconButton, Pending, useLoad } from '../kit';
import { distinct } from '../write/addresses';
import { type Busy, loadAvailability, slotStep, suggestSlots } from './availability';
import type { Editing, Fields } from './fields';
import { previousIcon } from './period';
import { calendars, ownerAddresses } from './store';
import {
  clock,
  clockRange,
  day,
  fullDate,
  hour,
  overlaps,
  type Span,
  show,
  startOfDay,
  usableZone,
  type Wall,
  wallAt,
} from './time';
import { t as general, schedule as t } from './words';

const searchedDays = 14;

export function FindTime({ fields, change, uid }: Editing & { uid: string }) {
  async function open() {
    const from = await ask<Wall>(close => <FindTimeDialog {...{ fields, uid, close }} />);
    if (from !== undefined) change({ from, to: from + fields.to - fields.from });
  }
  return fields.allDay ? null : (
    <Button icon="snoozed" onClick={open}>
      {t.findTime}
    </Button>
  );
}

function peopleOf({ calendarId, guests, rooms }: Fields): Address[] {
  const calendar = calendars.value.find(({ id }) => id === calendarId);
  const organizer = calendar?.['quorumail:owner'] ?? { name: t.you, email: ownerAddresses(calendar)[0] };
  return distinct<Address>([organizer, ...guests, ...rooms]);
}

function FindTimeDialog({ fields, uid, close }: { fields: Fields; uid: string; close: (from?: Wall) => void }) {
  const [from, setFrom] = useState(fields.from);
  const length = Math.max(0, fields.to - fields.from);
  const chosen = { from, to: from + length };
  const date = startOfDay(from);
  const zone = usableZone(fields.zone);
  const people = peopleOf(fields);
  // The suggestions stay in place while the user tries them.
  const searched = searchedDays * day;
  const first = startOfDay(fields.from) + Math.floor((date - startOfDay(fields.from)) / searched) * searched;
  const days = { from: first, to: first + searched };
  const emails = people.map(({ email }) => email);
  const load = async () => ({ first, busy: await loadAvailability(emails, { ...days, to: days.to + day }, zone, uid) });
  const loaded = useLoad(load, [first]);
  const availability = loaded.value?.first === first ? loaded.value.busy : undefined;
  const slots = availability ? suggestSlots(availability, days, length, wallAt(Date.now(), zone)) : [];
  return (
    <Dialog title={t.findTime} onClose={close} wide>
      <Form action={t.useTime} onCancel={close} onSubmit={() => close(from)}>
        <div class="row">
          <IconButton icon={previousIcon} label={general.previous} onClick={() => setFrom(from - day)} />
          <IconButton icon="right" label={general.next} onClick={() => setFrom(from + day)} />
          <b aria-live="polite">
            {fullDate(date)} · {clockRange(chosen)}
          </b>
        </div>
        {availability ? (
          <div class="cal-grid">
            <Hours chosen={chosen} />
            {people.map(person => (
              <BusyRow
                key={person.email}
                {...{ person, chosen }}
                busy={availability.get(person.email)}
                choose={setFrom}
              />
            ))}
          </div>
        ) : (
          <Pending of={loaded} />
        )}
        {availability && (
          <fieldset class="row wrap">
            <legend>{slots.length ? t.suggested : t.noSlots}</legend>
            {slots.map(slot => (
              <Button
                key={slot}
                kind={slot === from ? 'primary' : undefined}
                aria-pressed={slot === from}
                onClick={() => setFrom(slot)}
              >
                {show(slot, { weekday: 'short', day: 'numeric', month: 'numeric' })} · {clock(slot)}
              </Button>
            ))}
          </fieldset>
        )}
      </Form>
    </Dialog>
  );
}

/** The grid shows 7:00 to 19:00, or the whole day if the chosen time is outside those hours. */
function shownHours(chosen: Span): Span {
  const date = startOfDay(chosen.from);
  const usual = { from: date + 7 * hour, to: date + 19 * hour };
  return chosen.from < usual.from || chosen.to > usual.to ? { from: date, to: date + day } : usual;
}

function position(span: Span, within: Span) {
  const percent = (wall: Wall) => 100 * Math.min(1, Math.max(0, (wall - within.from) / (within.to - within.from)));
  return { left: `${percent(span.from)}%`, width: `${percent(span.to) - percent(span.from)}%` };
}

function Hours({ chosen }: { chosen: Span }) {
  const { from, to } = shownHours(chosen);
  const starts = Array.from({ length: 12 }, (_, i) => from + (i * (to - from)) / 12);
  return (
    <div class="cal-busy-hours muted" aria-hidden="true">
      {starts.map(start => (
        <span key={start}>{new Date(start).getUTCHours()}</span>
      ))}
    </div>
  );
}

function BusyRow({
  person,
  busy,
  chosen,
  choose,
}: {
  person: Address;
  busy?: Busy[];
  chosen: Span;
  choose: (from: Wall) => void;
}) {
  const hours = shownHours(chosen);
  const state = !busy ? 'unknown' : busy.some(period => overlaps(period, chosen)) ? 'busy' : 'free';
  function onClick(event: MouseEvent) {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    // A click by the keyboard has no position.
    if (event.detail)
      choose(
        hours.from + Math.floor((((event.clientX - left) / width) * (hours.to - hours.from)) / slotStep) * slotStep,
      );
  }
  function onKeyDown({ key }: KeyboardEvent) {
    const step = { ArrowLeft: -slotStep, ArrowRight: slotStep }[key];
    if (step) choose(chosen.from + step);
  }
  return (
    <>
      <span class="clip" title={person.email}>
        {nameOf(person)}
      </span>
      <span class={`badge cal-${state}`}>{t[state]}</span>
      <button
        type="button"
        class={busy ? 'cal-busy-track' : 'cal-busy-track unknown'}
        aria-label={t.track(nameOf(person), t[state])}
        {...{ onClick, onKeyDown }}
      >
        {busy
          ?.filter(period => overlaps(period, hours))
          .map(period => (
            <span
              key={`${period.from} ${period.to}`}
              class={period.tentative ? 'period tentative' : 'period'}
              title={clockRange(period)}
              style={position(period, hours)}
            />
          ))}
        <span class="chosen" style={position(chosen, hours)} />
      </button>
    </>
  );
}
