import { locale } from '../../core/format';
import type { AuditQueryInput } from '../api.gen';
import {
  Badge, labelFor, Noted, pageSize, read, SearchField, Select, Show, Table, terms, TextField, useCursor, useFields, useFresh, useSettled, verbatim, when, type AdminScreen, type Tone,
} from '../kit';
import { methodLabels } from '../resources/described';
import { describe } from './details';
import { deeds, outcomes, t, ways } from './words';

const tones: Record<string, Tone> = { done: 'good', failed: 'warning', denied: 'bad', unknown: 'warning' };

/** A time of a day in the browser's zone. */
const moment = (day: string, time: string) => new Date(`${day}T${time}`).toJSON() ?? undefined;

function Audit() {
  const [typed, field] = useFields({ text: '', who: '', method: '', domain: '', outcome: '', since: '', until: '' });
  const { since, until, ...rest } = useSettled(typed);
  const filter = { ...rest, since: moment(since, '00:00'), until: moment(until, '23:59:59.999') };
  return (
    <>
      <div class="row tools"><SearchField {...field('text')} /></div>
      <details>
        <summary>{t.filters}</summary>
        <div class="columns">
          <TextField label={t.who} {...verbatim} {...field('who')} />
          <Select label={t.what} options={[['', terms.all], ...Object.entries({ ...deeds, ...methodLabels() }).sort(([, a], [, b]) => a.localeCompare(b, locale.value))]} {...field('method')} />
          <Select label={t.outcome} options={[['', terms.all], ...Object.entries(outcomes)]} {...field('outcome')} />
          <TextField label={terms.domain} {...verbatim} {...field('domain')} />
          <TextField label={t.since} type="date" {...field('since')} />
          <TextField label={t.until} type="date" {...field('until')} />
        </div>
      </details>
      <Page key={JSON.stringify(filter)} filter={filter} />
    </>
  );
}

/** A node reads only so much of the log for one answer, which may thus be empty although older entries match. */
async function readPage(filter: AuditQueryInput, before?: string) {
  for (;;) {
    const page = await read('audit.list', { ...filter, before, limit: pageSize });
    if (page.entries?.length || !page.next) return page;
    before = page.next;
  }
}

function Page({ filter }: { filter: AuditQueryInput }) {
  const [before, pager] = useCursor<string>();
  return (
    <Show of={useFresh(() => readPage(filter, before), { before })}>{({ entries, next }) => (
      <>
        <Table rows={entries} empty={terms.noMatch} columns={[
          [terms.time, e => <Noted note={e.node}>{when(e.time)}</Noted>],
          [t.who, e => <Noted note={[ways[e.via ?? ''], e.from].filter(Boolean).join(', ')}>{e.who}</Noted>],
          [t.what, e => <Noted note={e.details ? <span title={e.text}>{describe(e.details, e.method)}</span> : e.text}>{deeds[e.method] ?? methodLabels()[e.method] ?? e.method} <b>{e.subject}</b></Noted>],
          [t.outcome, e => <Badge tone={tones[e.outcome]}>{labelFor(outcomes, e.outcome)}</Badge>],
        ]} />
        {pager(next)}
      </>
    )}</Show>
  );
}

export const auditScreen: AdminScreen = { id: 'audit', key: 'u', icon: 'drafts', title: () => t.audit, View: Audit, forDomains: true };
