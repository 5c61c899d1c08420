// The notice of absence (RFC 8621 §8).
import { useLayoutEffect, useState } from 'preact/hooks';
import { longDate } from '../core/format';
import { get, set } from '../core/jmap';
import type { Screen } from '../core/parts';
import { common, words } from '../core/words';
import { Checkbox, Form, Pending, TextArea, TextField, toast, useLoad } from '../kit';

export const t = words('vacation', {
  vacation: 'Auto-reply',
  enabled: 'Send automatic replies (out of office)',
  hint: 'Each sender gets at most one reply every 7 days. Mailing lists and spam get no reply.',
  first: 'First day',
  firstHint: 'Leave empty to start now',
  last: 'Last day',
  lastHint: 'Leave empty for no end date',
  subject: 'Subject',
  subjectHint: 'Leave empty to use the original subject',
  text: 'Message',
  formatted: 'Another mail client saved a formatted reply. Editing the text here replaces it.',
  backwards: 'The last day is before the first day.',
  over: 'The last day has passed, so no replies are sent.',
  answering: 'Auto-reply is on.',
  turnOff: 'Turn off',
  turnedOff: 'Auto-reply is off.',
  settings: 'Auto-reply settings',
  waiting: 'Auto-reply starts on {1}.',
});

export const vacationSettings: Screen = { id: 'vacation', icon: 'sun', title: () => t.vacation, View: Vacation };

type Notice = { isEnabled: boolean } & Record<'fromDate' | 'toDate' | 'subject' | 'textBody' | 'htmlBody', string | null>;

/** What the user has changed. Only that is saved, so hours and HTML that another program has set stay. */
type Typed = Partial<{ isEnabled: boolean; first: string; last: string; subject: string; textBody: string }>;

/** The day in the browser's zone, as a date field has it. */
function dayOf(moment: string | null, shiftMs = 0): string {
  if (!moment) return '';
  const date = new Date(Date.parse(moment) + shiftMs);
  return new Date(+date - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

function midnight(day: string, daysLater: number): string | null {
  if (!day) return null;
  const date = new Date(`${day}T00:00`);
  date.setDate(date.getDate() + daysLater);
  return date.toISOString().replace('.000', '');
}

const patchOf = ({ first, last, ...rest }: Typed): Partial<Notice> => ({
  ...rest,
  ...(first !== undefined && { fromDate: midnight(first, 0) }),
  ...(last !== undefined && { toDate: midnight(last, 1) }),
  ...(rest.textBody !== undefined && { htmlBody: null }),
});

const isOver = ({ toDate }: Notice) => !!toDate && Date.parse(toDate) <= Date.now();

const isWaiting = ({ fromDate }: Notice) => !!fromDate && Date.parse(fromDate) > Date.now();
export const isAnswering = (notice: Notice) => notice.isEnabled && !isOver(notice) && !isWaiting(notice);

export const useVacation = () => useLoad(() => get<Notice>('VacationResponse'), [], 'VacationResponse');

function standing(notice: Notice): string {
  if (isOver(notice)) return t.over;
  return isWaiting(notice) ? t.waiting(longDate(notice.fromDate!)) : t.answering;
}

function Vacation() {
  const loaded = useVacation();
  const [typed, setTyped] = useState<Typed>({});
  // The switch follows the server, where the banner can turn it off.
  useLayoutEffect(() => setTyped(({ isEnabled, ...rest }) => rest), [loaded.value?.[0].isEnabled]);
  if (!loaded.value) return <Pending of={loaded} />;
  const [stored] = loaded.value;
  const bound = <K extends keyof Typed, V extends Typed[K]>(name: K, saved: V) => (
    { name, value: (typed[name] ?? saved) as V, onValue: (value: V) => setTyped(last => ({ ...last, [name]: value })) }
  );
  async function save() {
    const wanted = { ...stored, ...patchOf(typed) };
    if (wanted.fromDate && wanted.toDate && wanted.toDate <= wanted.fromDate) throw new Error(t.backwards);
    if (wanted.isEnabled && isOver(wanted)) throw new Error(t.over);
    await set('VacationResponse', { update: { singleton: patchOf(typed) } });
    toast(common.saved);
    loaded.reload();
  }
  return (
    <Form onSubmit={save}>
      {stored.isEnabled && <p class="notice warning">{standing(stored)}</p>}
      <Checkbox label={t.enabled} hint={t.hint} {...bound('isEnabled', stored.isEnabled)} />
      <div class="row wrap">
        <TextField type="date" max="2999-12-31" label={t.first} hint={t.firstHint} {...bound('first', dayOf(stored.fromDate))} />
        <TextField type="date" max="2999-12-31" label={t.last} hint={t.lastHint} {...bound('last', dayOf(stored.toDate, -1))} />
      </div>
      <TextField label={t.subject} hint={t.subjectHint} maxLength={200} autocomplete="off" {...bound('subject', stored.subject ?? '')} />
      <TextArea label={t.text} hint={stored.htmlBody ? t.formatted : undefined} rows={8} maxLength={10_000}
        required={(typed.isEnabled ?? stored.isEnabled) && !stored.htmlBody} {...bound('textBody', stored.textBody ?? '')} />
    </Form>
  );
}
