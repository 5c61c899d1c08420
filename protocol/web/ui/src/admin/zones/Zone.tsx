// One zone: its settings, what its registrar needs, its keys and its records.
import { go } from '../../core/router';
import type { Zone } from '../api.gen';
import { t as domains, purposes } from '../domains/words';
import {
  ActionButton,
  ask,
  askForm,
  Badge,
  Checkbox,
  Copyable,
  change,
  changed,
  confirmByName,
  Dialog,
  Facts,
  labelFor,
  listOf,
  Noted,
  offer,
  read,
  Section,
  Select,
  Show,
  Table,
  TextArea,
  TextField,
  terms,
  useRead,
  verbatim,
  when,
} from '../kit';
import { Problems } from '../overview/Problems';
import { Records } from './Records';
import { dnssec, t } from './words';

export function ZoneDetail({ id }: { id: string }) {
  const health = useRead('health', {}, 10).value;
  return (
    <Show of={useRead('dns.zone.show', { zone: id })}>
      {zone => (
        <>
          <Problems
            report={health}
            about={({ code, subject = '' }) => code.startsWith('zone.') && within(subject.split('/')[0], zone)}
          />
          <Summary zone={zone} />
          <Registrar zone={zone} />
          <Records zone={zone.zone} />
          {!!zone.keys?.length && <Keys zone={zone} />}
        </>
      )}
    </Show>
  );
}

const within = (name: string, { zone }: Zone) => `.${name}`.endsWith(`.${zone}`);

export function Signing({ zone: { dnssec: state, parent_ds } }: { zone: Zone }) {
  const tone = parent_ds === 'foreign' ? 'bad' : state === 'on' ? 'good' : undefined;
  return (
    <Noted note={state === 'on' && parent_ds && labelFor(dnssec, parent_ds)}>
      <Badge tone={tone}>{labelFor(dnssec, state)}</Badge>
    </Noted>
  );
}

function Summary({ zone }: { zone: Zone }) {
  async function remove() {
    if (await confirmByName(zone.zone, t.removeDoes, () => change('dns.zone.remove', { zone: zone.zone }))) go('zones');
  }
  const secondaries = zone.secondaries ?? [];
  return (
    <div class="section stack">
      <Facts
        of={[
          ['DNSSEC', <Signing key="dnssec" zone={zone} />],
          [t.nameServers, zone.name_servers?.join(', ') || terms.none],
          [
            t.secondaries,
            secondaries.length > 0 &&
              secondaries.map(s => (
                <Noted key={s.address} note={s.trouble}>
                  <p>{s.address}</p>
                </Noted>
              )),
          ],
          [t.serial, zone.serial],
        ]}
      />
      <div class="row wrap">
        <ActionButton run={() => editZone(zone)}>{t.options}</ActionButton>
        {secondaries.length > 0 && <ActionButton run={() => showTransferKey(zone)}>{t.transferKey}</ActionButton>}
        <ActionButton kind="danger" run={remove}>
          {t.remove}
        </ActionButton>
      </div>
    </div>
  );
}

function editZone(zone: Zone) {
  const initial = {
    dnssec: zone.dnssec === 'on',
    dane: zone.dane,
    contact: zone.contact,
    name_servers: zone.name_servers?.join('\n') ?? '',
    secondaries: zone.secondaries?.map(s => s.address).join('\n') ?? '',
  };
  const request = (v: typeof initial) => ({
    ...v,
    name_servers: listOf(v.name_servers),
    secondaries: listOf(v.secondaries),
  });
  return askForm({
    title: t.options,
    initial,
    fields: field => (
      <>
        <Checkbox label={t.sign} hint={t.signHint} {...field('dnssec')} />
        <Select
          label={t.dane}
          options={[
            ['safe', t.daneSafe],
            ['always', t.daneAlways],
            ['off', t.daneOff],
          ]}
          {...field('dane')}
        />
        <TextArea label={t.nameServers} hint={t.nameServersHint} rows={3} {...verbatim} {...field('name_servers')} />
        <TextArea label={t.secondaries} hint={t.secondariesHint} rows={2} {...verbatim} {...field('secondaries')} />
        <TextField label={t.contact} {...verbatim} {...field('contact')} />
      </>
    ),
    // Name servers that were not changed must keep following the nodes.
    submit: values => change('dns.zone.set', { zone: zone.zone, ...changed(request(initial), request(values)) }),
  });
}

async function showTransferKey({ zone }: Zone) {
  const { name, algorithm, secret } = await read('dns.zone.transfer-key', { zone });
  await ask(close => (
    <Dialog title={t.transferKey} onClose={close}>
      <p>{t.transferKeyText}</p>
      <Copyable text={`${algorithm}:${name}:${secret}`} />
    </Dialog>
  ));
}

function Registrar({ zone }: { zone: Zone }) {
  const records = zone.parent ?? [];
  const withoutGlue = zone.name_servers?.filter(
    name => within(name, zone) && !records.some(r => r.purpose === 'glue' && r.name === name),
  );
  return (
    <Section title={t.registrar} hint={domains.parentHint}>
      {withoutGlue?.map(name => (
        <p key={name} class="notice warning">
          {t.noGlue(name)}
        </p>
      ))}
      <Table
        rows={records}
        empty={terms.none}
        columns={[
          [
            t.type,
            r => (
              <Noted note={purposes[r.purpose]}>
                <b>{r.type}</b>
              </Noted>
            ),
          ],
          [terms.name, r => r.name],
          [t.value, r => r.values?.map(value => <Copyable key={value} text={value} />)],
        ]}
      />
    </Section>
  );
}

const Keys = ({ zone }: { zone: Zone }) => (
  <Section title="DNSSEC">
    <Table
      rows={zone.keys}
      id={key => `${key.role.toUpperCase()} ${key.tag}`}
      empty={terms.none}
      columns={[
        [t.key, key => `${key.role.toUpperCase()} ${key.tag}`],
        [terms.state, key => labelFor(dnssec, key.state)],
        [t.since, key => when(key.since)],
        ['DNSKEY', key => key.role === 'ksk' && <Copyable text={key.dnskey} />],
      ]}
      actions={({ role, state }) => [
        state === 'active' &&
          zone.dnssec === 'on' && {
            label: t.roll,
            run: () =>
              offer({ title: `${t.roll}?`, text: t.rollDoes, action: t.roll }, 'dns.zone.roll', {
                zone: zone.zone,
                role,
              }),
          },
      ]}
    />
  </Section>
);
