// The accounts that must still set up two-factor authentication.
import type { TwoFactorPending } from '../api.gen';
import { Badge, offer, Section, Show, Table, terms, useRead, when } from '../kit';
import { t } from './words';

const restart = ({ address }: TwoFactorPending) =>
  offer({ title: address, text: t.restartHint, action: t.restart }, 'account.second-factor.reset', { address });

export const Pending = () => (
  <Section title={t.pending}>
    <Show of={useRead('two-factor.pending')}>
      {all => (
        <Table
          rows={all}
          id={p => p.address}
          search={p => p.address}
          empty={t.nobody}
          columns={[
            [terms.address, p => p.address],
            [t.deadline, p => when(p.deadline)],
            [terms.state, p => <Badge tone={p.overdue ? 'bad' : 'warning'}>{p.overdue ? t.overdue : t.inGrace}</Badge>],
          ]}
          actions={p => [{ label: t.restart, run: () => restart(p) }]}
        />
      )}
    </Show>
  </Section>
);
