// What the filter has learned, and training on the mail that accounts already have.
import { number } from '../../core/format';
import type { SpamStatus } from '../api.gen';
import {
  ActionButton,
  addressesOf,
  askForm,
  Badge,
  Checkbox,
  change,
  Section,
  Table,
  TextArea,
  terms,
  toast,
  verbatim,
} from '../kit';
import { t } from './words';

export function Training({ status }: { status: SpamStatus }) {
  const languages = [
    { name: t.vietnamese, ...status.vietnamese },
    { name: t.otherLanguages, ...status.other },
  ];
  const state = (active: boolean) => (active ? <Badge tone="good">{t.active}</Badge> : <Badge>{t.inactive}</Badge>);
  return (
    <Section title={t.training} hint={t.trainingHint(status.needed)}>
      <Table
        rows={languages}
        empty=""
        columns={[
          [t.language, row => row.name],
          [t.spam, row => number(row.spam)],
          [t.ham, row => number(row.ham)],
          [terms.state, row => state(Math.min(row.spam, row.ham) >= status.needed)],
        ]}
      />
      <div class="row wrap">
        <ActionButton run={learnFromAccounts}>{t.learn}</ActionButton>
        {status.waiting > 0 && <span class="muted">{t.waiting(status.waiting)}</span>}
      </div>
    </Section>
  );
}

async function learnFromAccounts() {
  const queued = await askForm({
    title: t.learn,
    action: t.start,
    initial: { all: true, accounts: '' },
    fields: (field, { all }) => (
      <>
        <p>{t.learnHint}</p>
        <Checkbox label={t.allAccounts} {...field('all')} />
        {!all && <TextArea label={t.accounts} hint={terms.onePerLine} required {...verbatim} {...field('accounts')} />}
      </>
    ),
    submit: async ({ all, accounts }) =>
      change('spam.learn-accounts', all ? { all } : { accounts: await addressesOf(accounts) }),
  });
  if (queued) toast(t.queued(queued.spam, queued.ham));
}
