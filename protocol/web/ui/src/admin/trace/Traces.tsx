// The message trace: accepted mail and mail that was rejected during SMTP, in one table.
import { useEffect, useState } from 'preact/hooks';
import { go, route } from '../../core/router';
import {
  type AdminScreen,
  type Binder,
  Button,
  refresh,
  SearchField,
  Select,
  TextField,
  terms,
  useFields,
  useSettled,
  verbatim,
} from '../kit';
import { TraceTable } from './TraceTable';
import { outcomes, t } from './tableWords';
import { t as story } from './words';

const blank = { outcome: '', hours: '', sender: '', recipient: '', since: '', until: '' };

const moment = (local: string) =>
  local && !Number.isNaN(Date.parse(local)) ? new Date(local).toISOString() : undefined;

function Traces() {
  const text = route.value[1] ?? '';
  const [typed, setTyped] = useState(text);
  const [values, field] = useFields(blank);
  const { outcome, hours, sender, recipient, since, until } = useSettled(values);
  useEffect(() => setTyped(text), [text]);
  function search(event: Event) {
    event.preventDefault();
    go('trace', typed.trim());
    refresh();
  }
  const range = hours === 'custom' ? { since: moment(since), until: moment(until) } : {};
  const filter = { text, sender, recipient, outcomes: outcome ? outcome.split(' ') : [], ...range };
  return (
    <>
      <form class="row tools" onSubmit={search}>
        <SearchField label={t.search} value={typed} onValue={setTyped} />
        <Button type="submit" kind="primary">
          {terms.search}
        </Button>
      </form>
      <Filters field={field} custom={values.hours === 'custom'} />
      <TraceTable key={JSON.stringify([filter, hours])} filter={filter} lastHours={Number(hours)} />
    </>
  );
}

const Filters = ({ field, custom }: { field: Binder<typeof blank>; custom: boolean }) => (
  <div class="trace-filters">
    <TextField label={t.sender} {...verbatim} {...field('sender')} />
    <TextField label={t.recipient} {...verbatim} {...field('recipient')} />
    <Select
      label={t.outcome}
      options={[['', terms.all], ['rejected deferred', t.notAccepted], ...Object.entries(outcomes)]}
      {...field('outcome')}
    />
    <Select
      label={terms.time}
      options={[
        ['', t.anyTime],
        ['1', t.lastHour],
        ['24', t.lastDay],
        ['168', t.lastWeek],
        ['custom', t.custom],
      ]}
      {...field('hours')}
    />
    {custom && (
      <>
        <TextField label={t.since} type="datetime-local" {...field('since')} />
        <TextField label={t.until} type="datetime-local" {...field('until')} />
      </>
    )}
  </div>
);

export const traceScreen: AdminScreen = {
  id: 'trace',
  key: 't',
  icon: 'search',
  title: () => story.trace,
  View: Traces,
  forDomains: true,
};
