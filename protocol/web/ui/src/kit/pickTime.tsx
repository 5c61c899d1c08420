// Choosing a time in the future, from presets or freely.
import './time.css';
import { useState } from 'preact/hooks';
import { locale, longDate } from '../core/format';
import { words } from '../core/words';
import { ask, Dialog } from './Dialog';
import { Form, TextField } from './fields';

const t = words('time', {
  laterToday: 'Later today',
  tomorrowMorning: 'Tomorrow morning',
  tomorrowAfternoon: 'Tomorrow afternoon',
  nextWeek: 'Next week',
  custom: 'Pick date and time',
  past: 'Choose a time in the future.',
  tooFar: 'Choose a time before {1}.',
});

/** A time with its weekday, and with its year unless that is the current one. */
export function dayAndTime(when: string | Date): string {
  const date = new Date(when);
  const year = date.getFullYear() === new Date().getFullYear() ? undefined : 'numeric';
  return date.toLocaleString(locale.value, {
    weekday: 'short',
    day: 'numeric',
    month: 'short',
    year,
    hour: 'numeric',
    minute: '2-digit',
  });
}

/** Local time, so the hour is right also across a change of daylight saving time. */
function daysAhead(days: number, hour: number): Date {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hour);
}

function presets(): [label: string, time: Date][] {
  const now = new Date();
  const untilMonday = 7 - ((now.getDay() + 6) % 7);
  const list: [string, Date][] = [
    [t.tomorrowMorning, daysAhead(1, 8)],
    [t.tomorrowAfternoon, daysAhead(1, 13)],
  ];
  if (now.getHours() < 17) list.unshift([t.laterToday, daysAhead(0, now.getHours() < 12 ? 13 : 18)]);
  if (untilMonday > 1) list.push([t.nextWeek, daysAhead(untilMonday, 8)]);
  return list;
}

const inputValue = (date: Date) => new Date(+date - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

interface Question {
  title: string;
  action: string;
  /** How far ahead the time may be. */
  maxSeconds: number;
}

/** Resolves to undefined if the user cancels. */
export const pickTime = (question: Question) => ask<Date>(close => <TimeDialog {...question} close={close} />);

function TimeDialog({ title, action, maxSeconds, close }: Question & { close: (time?: Date) => void }) {
  const [text, setText] = useState(inputValue(daysAhead(1, 8)));
  function submit() {
    const [time, latest] = [new Date(text), Date.now() + maxSeconds * 1000];
    if (!(+time > Date.now())) throw new Error(t.past);
    if (+time > latest) throw new Error(t.tooFar(longDate(latest)));
    close(time);
  }
  return (
    <Dialog title={title} onClose={close}>
      <div>
        {presets().map(([label, time], i) => (
          <button
            key={label}
            type="button"
            class="menu-item time-preset"
            autofocus={i === 0}
            onClick={() => close(time)}
          >
            <span>{label}</span>
            <span class="muted">{dayAndTime(time)}</span>
          </button>
        ))}
      </div>
      <Form action={action} onSubmit={submit} onCancel={close}>
        <TextField type="datetime-local" label={t.custom} required value={text} onValue={setText} />
      </Form>
    </Dialog>
  );
}
