// What the DNS should say of a domain. That is shown at once; what it does say may take seconds.
import './records.css';
import { useState } from 'preact/hooks';
import { href } from '../../core/router';
import type { DNSDomain, DNSRecord } from '../api.gen';
import { Badge, Button, copy, Copyable, explain, labelFor, Noted, ofAll, read, Section, Show, Table, terms, translate, useLoad, useRead, type Tone } from '../kit';
import { purposes, reasons, summaries, t, verdicts } from './words';

const tones: Record<string, Tone> = { ok: 'good', partly: 'warning', missing: 'bad', wrong: 'bad' };
const zoneOf = (plan: DNSDomain) => (plan.records ?? []).filter(record => !record.served).map(record => record.zone.trimEnd() + '\n').join('');
const Given = ({ record, text }: { record: DNSRecord; text: string }) => record.served ? <span class="row copyable"><code translate={false}>{text}</code></span> : <Copyable text={text} />;

export const Records = ({ domain }: { domain: string }) => (
  <Section title={t.dns}>
    <Show of={useRead('dns.records', { domain })}>{([plan]) => <Checked key={JSON.stringify(plan)} plan={plan} />}</Show>
  </Section>
);

function Checked({ plan }: { plan: DNSDomain }) {
  const [checking, setChecking] = useState(true);
  const check = useLoad(() => read('dns.check', { domain: plan.domain }).finally(() => setChecking(false)));
  const shown = check.value ?? plan;
  const { parent, notes, verdict = 'unknown' } = shown, records = shown.records ?? [];
  const served = records.some(record => record.served), toPaste = zoneOf(plan);
  return (
    <div class="stack records">
      <p class="muted">{served ? t.servedHint : t.dnsHint}</p>
      <p class={tones[verdict] === 'bad' ? 'notice error' : 'notice'} role="status">{checking ? t.checking : check.error ? explain(check.error) : labelFor(summaries, verdict)}</p>
      {notes?.map(({ reason, text, text_message }) => (
        <p class="notice warning">{reasons[reason] ?? translate(text_message, text)} {reason === 'no-client-name' && ofAll() && <a href={href('settings', 'clients.hostname')}>{t.toSetting}</a>}</p>
      ))}
      <div class="row wrap">
        <Button onClick={() => { setChecking(true); check.reload(); }}>{t.check}</Button>
        {toPaste && <Button onClick={() => copy(toPaste)}>{served ? t.copyRest : t.copyZone}</Button>}
      </div>
      <RecordTable records={records.filter(record => record.need !== 'optional')} />
      <details><summary>{t.optional}</summary><RecordTable records={records.filter(record => record.need === 'optional')} /></details>
      {!!parent?.length && <><p class="muted">{t.parentHint}</p><RecordTable records={parent.filter(record => record.values?.length || record.found?.length)} /></>}
    </div>
  );
}

const RecordTable = ({ records }: { records: DNSRecord[] }) => (
  <Table rows={records} empty={terms.none} columns={[
    [t.type, r => <Noted note={purposes[r.purpose]}><b>{r.type}</b></Noted>],
    [terms.name, r => <Noted note={r.replaced ? t.replaced : r.served && t.served}><Given record={r} text={r.name} /></Noted>],
    [t.value, r => (
      <Noted note={r.verdict !== 'ok' && !!r.found?.length && `${t.found} ${r.found.join(', ')}`}>
        {r.values?.length ? r.values.map(value => <Given record={r} text={value} />) : r.purpose === 'ds' ? terms.none : t.publicAddress}
      </Noted>
    )],
    [terms.state, r => r.verdict && (
      <Noted note={r.reason !== 'absent' && r.reason && (reasons[r.reason] ?? translate(r.detail_message, r.detail))}><Badge tone={tones[r.verdict]}>{labelFor(verdicts, r.verdict)}</Badge></Noted>
    )],
  ]} />
);
