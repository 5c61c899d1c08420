// Legal holds on accounts, groups and domains.
import { common } from '../../core/words';
import type { LegalHold } from '../api.gen';
import {
  AddButton,
  type AdminScreen,
  addressLines,
  askForm,
  change,
  confirm,
  entriesOf,
  Noted,
  offer,
  type PartBinder,
  Show,
  Table,
  TextArea,
  TextField,
  terms,
  useRead,
  verbatim,
  when,
} from '../kit';
import { t } from './words';

export const legalHoldsScreen: AdminScreen = {
  id: 'legal-holds',
  icon: 'lock',
  title: () => t.title,
  View: LegalHolds,
  forDomains: true,
};

const shownTargets = 5;

const targetsOf = ({ domains, groups, accounts }: LegalHold) => [
  ...new Set([...(domains ?? []), ...(groups ?? []), ...(accounts ?? []).map(account => account.address)]),
];

function summary(hold: LegalHold) {
  const all = targetsOf(hold);
  const first = all.slice(0, shownTargets).join(', ');
  return all.length > shownTargets ? `${first} ${t.more(all.length - shownTargets)}` : first;
}

const HoldFields = ({ field }: { field: PartBinder<{ reason: string; targets: string }> }) => (
  <>
    <TextField label={t.reason} autocomplete="off" {...field('reason')} />
    <TextArea label={t.targets} hint={t.targetsHint} required {...verbatim} {...field('targets')} />
  </>
);

const add = () =>
  askForm({
    title: t.add,
    action: t.add,
    initial: { name: '', reason: '', targets: '' },
    fields: field => (
      <>
        <TextField label={terms.name} required autocomplete="off" {...field('name')} />
        <HoldFields field={field} />
      </>
    ),
    submit: async ({ name, reason, targets }) =>
      change('legal-hold.add', { name: name.trim(), reason, add: await entriesOf(targets) }),
  });

const edit = (hold: LegalHold) =>
  askForm({
    title: hold.name,
    initial: { reason: hold.reason ?? '', targets: addressLines(targetsOf(hold)) },
    fields: field => <HoldFields field={field} />,
    async submit({ reason, targets }) {
      const [before, after] = [new Set(targetsOf(hold)), new Set(await entriesOf(targets))];
      const remove = [...before].filter(target => !after.has(target));
      const question = {
        title: t.narrowIt(remove.join(', ')),
        text: t.consequence,
        action: terms.remove,
        danger: true,
      };
      if (remove.length && !(await confirm(question))) return;
      await change('legal-hold.set', { name: hold.name, reason, remove, add: [...after].filter(x => !before.has(x)) });
    },
  });

const release = ({ name }: LegalHold) =>
  offer({ title: t.releaseIt(name), text: t.consequence, action: t.release, danger: true }, 'legal-hold.release', {
    name,
  });

function LegalHolds() {
  return (
    <Show of={useRead('legal-hold.list')}>
      {holds => (
        <>
          <p class="muted">{t.hint}</p>
          <Table
            rows={holds}
            id={hold => hold.name}
            search={hold => `${hold.name} ${hold.reason ?? ''} ${targetsOf(hold).join(' ')}`}
            empty={t.empty}
            columns={[
              [terms.name, hold => <Noted note={hold.may_change ? hold.reason : t.siteOnly}>{hold.name}</Noted>],
              [t.covers, summary],
              [t.placed, hold => <Noted note={hold.created_by}>{when(hold.created)}</Noted>],
            ]}
            actions={hold => [
              hold.may_change && { label: common.edit, run: () => edit(hold) },
              hold.may_change && { label: t.release, danger: true, run: () => release(hold) },
            ]}
          >
            <AddButton run={add}>{t.add}</AddButton>
          </Table>
        </>
      )}
    </Show>
  );
}
