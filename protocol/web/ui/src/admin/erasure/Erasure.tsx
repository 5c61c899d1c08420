// Erasure of a person's data: the preview, the confirmation and the report.
import { useState } from 'preact/hooks';
import { number } from '../../core/format';
import type { ErasureItem, ErasureReport, ErasureRequest } from '../api.gen';
import {
  ActionButton,
  type AdminScreen,
  addressesOf,
  askForm,
  callOnce,
  Form,
  Section,
  Table,
  TextField,
  terms,
  translate,
  useFields,
  verbatim,
  when,
} from '../kit';
import { t } from './words';

export const erasureScreen: AdminScreen = { id: 'erasure', icon: 'trash', title: () => t.title, View: Erasure };

/** An erasure reads the whole archive. */
const patienceMs = 600_000;

/** A request with the address and the account that its preview has found. */
type Previewed = ErasureRequest & { address: string };

const erase = (request: Previewed) =>
  askForm({
    title: `${t.erase}: ${request.address}`,
    action: t.erase,
    initial: { typed: '' },
    fields: field => (
      <>
        <p class="notice error">{t.warning}</p>
        <TextField label={terms.typeIt(request.address)} required {...verbatim} {...field('typed')} />
      </>
    ),
    async submit({ typed }) {
      if (typed.trim().normalize().toLowerCase() !== request.address) throw new Error(terms.typeIt(request.address));
      return callOnce('account.erase', request, patienceMs);
    },
  });

function Erasure() {
  const [values, field] = useFields({ address: '', also: '', id: '' });
  const [shown, show] = useState<{ request: Previewed; report: ErasureReport }>();
  async function preview() {
    show(undefined);
    const request = { address: values.address, also: await addressesOf(values.also), id: Number(values.id) };
    const report = await callOnce('account.erase.preview', request, patienceMs);
    show({ request: { ...request, address: report.address, id: report.id }, report });
  }
  async function confirmErasure(request: Previewed) {
    const report = await erase(request);
    if (report) show({ request, report });
  }
  return (
    <>
      <p class="muted">{t.hint}</p>
      <Form action={t.preview} onSubmit={preview}>
        <TextField label={terms.address} hint={t.addressHint} required {...verbatim} {...field('address')} />
        <TextField label={t.also} inputMode="email" {...verbatim} {...field('also')} />
        <TextField label={t.id} hint={t.idHint} type="number" min={1} {...field('id')} />
      </Form>
      {shown && <Report report={shown.report} erase={() => confirmErasure(shown.request)} />}
    </>
  );
}

const Items = ({ of, counted }: { of: ErasureItem[] | null; counted?: boolean }) => (
  <Table
    rows={of}
    empty={t.nothing}
    columns={[
      [t.data, item => translate(item.description)],
      counted ? [t.count, item => number(item.count ?? 0)] : [t.until, item => when(item.until)],
    ]}
  />
);

const asFile = (report: ErasureReport) =>
  `data:application/json,${encodeURIComponent(JSON.stringify(report, null, 2))}`;

const Report = ({ report, erase }: { report: ErasureReport; erase: () => Promise<unknown> }) => (
  <>
    <Section title={report.done ? t.erased : t.toErase} hint={report.addresses?.join(', ')}>
      <Items of={report.erased} counted />
    </Section>
    {!!report.kept?.length && (
      <Section title={t.kept} hint={t.keptHint}>
        <Items of={report.kept} counted />
      </Section>
    )}
    <Section title={t.remains}>
      <Items of={report.remains} />
      <div class="row">
        {report.done ? (
          <a class="button" href={asFile(report)} download="erasure-report.json">
            {t.download}
          </a>
        ) : (
          <ActionButton kind="danger" run={erase}>
            {t.erase}
          </ActionButton>
        )}
      </div>
    </Section>
  </>
);
