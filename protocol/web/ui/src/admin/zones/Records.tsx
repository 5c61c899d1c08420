// The records of a zone. Manual records can be edited; the others follow the cluster.
import './zones.css';
import { useState } from 'preact/hooks';
import { common } from '../../core/words';
import type { ZoneChange, ZoneRecord } from '../api.gen';
import {
  ActionButton,
  AddButton,
  askForm,
  Badge,
  Checkbox,
  change,
  changeQuietly,
  confirmRemoval,
  FileField,
  labelFor,
  Noted,
  read,
  Section,
  Select,
  Show,
  Table,
  TestButton,
  TextField,
  terms,
  toast,
  useRead,
  verbatim,
} from '../kit';
import { download } from '../lists/files';
import { absences, t } from './words';

/** The usual types, each with an example of its value. */
const examples: Record<string, string> = {
  A: '192.0.2.80',
  AAAA: '2001:db8::80',
  CNAME: 'host.example.net.',
  TXT: 'site-verification=abc123',
  MX: '10 mx.example.net.',
  SRV: '0 1 5060 sip.example.net.',
  CAA: '0 issue "letsencrypt.org"',
  NS: 'ns1.example.net.',
  PTR: 'host.example.net.',
  DS: '12345 13 2 49FD46E6…',
  TLSA: '3 1 1 0C72AC70…',
};

export function Records({ zone }: { zone: string }) {
  const [onlyManual, setOnlyManual] = useState(false);
  const exportFile = async () =>
    download(`${zone}.zone`, (await read('dns.zone.export', { zone })).text, 'application/octet-stream');
  return (
    <Section title={t.records}>
      <Show of={useRead('dns.record.list', { zone })}>
        {records => (
          <Table
            rows={records
              .filter(r => r.by_hand || !onlyManual)
              .toSorted((a, b) => Number(b.by_hand) - Number(a.by_hand))}
            id={r => `${r.name} ${r.type} ${r.value}${r.by_hand ? '' : ` (${t.generated})`}`}
            empty={t.noRecords}
            search={r => `${r.name} ${r.type} ${r.value}`}
            columns={[
              [terms.name, r => r.name],
              [
                t.type,
                r => (
                  <Noted note={`TTL\u00a0${r.ttl}`}>
                    <b>{r.type}</b>
                  </Noted>
                ),
              ],
              [
                t.value,
                r => (
                  <code class="record-value" translate={false}>
                    {r.value}
                  </code>
                ),
              ],
              [
                t.source,
                r => (
                  <Noted note={r.absent && labelFor(absences, r.absent)}>
                    <Badge tone={r.by_hand ? 'good' : undefined}>{r.by_hand ? t.manual : t.generated}</Badge>
                  </Noted>
                ),
              ],
            ]}
            actions={r => [
              r.by_hand && { label: common.edit, run: () => askRecord(zone, r) },
              r.by_hand && {
                label: terms.remove,
                danger: true,
                run: () => confirmRemoval(`${r.name} ${r.type}`, t.removeRecordDoes, () => remove(r)),
              },
            ]}
          >
            <Checkbox label={t.onlyManual} value={onlyManual} onValue={setOnlyManual} />
            <AddButton run={() => askRecord(zone)}>{t.addRecord}</AddButton>
            <ActionButton run={() => askImport(zone)}>{t.importFile}</ActionButton>
            <ActionButton run={exportFile}>{t.exportFile}</ActionButton>
          </Table>
        )}
      </Show>
    </Section>
  );
}

type Entered = Pick<ZoneRecord, 'name' | 'type' | 'value' | 'ttl'>;

const add = ({ name, type, value, ttl }: Entered) => change('dns.record.add', { name, type, value, ttl });
const remove = ({ name, type, value }: Entered) => change('dns.record.remove', { name, type, value });

/** Takes a name as DNS providers do: relative to the zone, unless it already ends in the zone or in a dot. */
function fullName(name: string, zone: string): string {
  if (name === '@' || !name) return zone;
  return name.endsWith('.') || `.${name.toLowerCase()}`.endsWith(`.${zone}`) ? name : `${name}.${zone}`;
}

/** Adds before it removes, so that resolvers never cache that the name has no record. */
async function replace(old: Entered, next: Entered): Promise<ZoneChange> {
  if (old.type !== 'CNAME') {
    const outcome = await add(next);
    const sameRecord = !outcome.added || old.value === next.value; // only its TTL or its spelling differs
    if (!sameRecord) await remove(old);
    return outcome;
  }
  await remove(old); // a name has only one CNAME
  return add(next).catch(async error => {
    await add(old);
    throw error;
  });
}

async function askRecord(zone: string, old?: ZoneRecord) {
  const outcome = await askForm({
    title: old ? `${t.editRecord}: ${old.name} ${old.type}` : t.addRecord,
    initial: { name: old?.name ?? '', type: old?.type ?? 'A', value: old?.value ?? '', ttl: String(old?.ttl ?? 300) },
    fields: (field, { type }) => (
      <>
        {!old && <TextField label={terms.name} hint={t.nameHint(zone)} required {...verbatim} {...field('name')} />}
        {!old && (
          <Select
            label={t.type}
            options={Object.keys(examples).map((type): [string, string] => [type, type])}
            {...field('type')}
          />
        )}
        <TextField label={t.value} placeholder={examples[type]} required {...verbatim} {...field('value')} />
        <TextField label={t.ttl} type="number" min={1} max={2 ** 31 - 1} required {...field('ttl')} />
        {(type === 'MX' || type === 'TXT') && <p class="muted">{t.overrides}</p>}
      </>
    ),
    submit({ name, type, value, ttl }) {
      const record = { name: fullName(name.trim(), zone), type, value: value.trim(), ttl: Number(ttl) };
      return old ? replace(old, record) : add(record);
    },
  });
  if (outcome?.notes?.length) toast(outcome.notes.join('. '));
}

const describe = ({ added, removed, notes }: ZoneChange) => [t.changes(added, removed), ...(notes ?? [])].join(' ');

/** Windows PowerShell saves the output of a command as UTF-16. */
async function textOf(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return new TextDecoder({ 255: 'utf-16le', 254: 'utf-16be' }[bytes[0]] ?? 'utf-8').decode(bytes);
}

async function askImport(zone: string) {
  const request = async ({ files, replace }: { files: File[]; replace: boolean }) => ({
    zone,
    replace,
    text: await textOf(files[0]),
  });
  const outcome = await askForm({
    title: t.importFile,
    action: t.importAction,
    initial: { files: [] as File[], replace: false },
    fields: (field, values) => (
      <>
        <FileField label={t.file} hint={t.overrides} required {...field('files')} />
        <Checkbox label={t.replace} {...field('replace')} />
        <TestButton
          label={t.preview}
          values={values}
          run={async () =>
            describe(await changeQuietly('dns.zone.import', { ...(await request(values)), dry_run: true }))
          }
        />
      </>
    ),
    submit: async values => change('dns.zone.import', await request(values)),
  });
  if (outcome) toast(describe(outcome));
}
