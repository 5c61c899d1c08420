// The queue, and the quarantine, which is a part of it.
import { number, size } from '../../core/format';
import { Button, Facts, Section, Show, Table, terms, translate, useRead, when, type AdminScreen } from '../kit';
import { Story } from '../trace/Story';
import type { QueueEntry } from '../api.gen';
import { previewAction } from './actions';
import { EntryTable } from './EntryTable';
import { Listing } from './Listing';
import { t } from './words';

const largestGroups = 8;

function Queue() {
  const summary = useRead('queue.summary', {}, 10).value;
  return (
    <>
      {!!summary?.groups?.length && (
        <Section title={t.why} hint={summary.next && t.partial}>
          <Table rows={summary.groups.slice(0, largestGroups)} empty={t.empty}
            columns={[[terms.domain, g => g.domain], [t.recipients, g => number(g.entries)], [t.reason, g => translate(g.reason_message, g.reason)], [t.since, g => when(g.oldest)]]} />
        </Section>
      )}
      <Section key="listing" title={t.waiting}><Listing /></Section>
    </>
  );
}

function PreviewButton({ entries }: { entries: QueueEntry[] }) {
  const action = entries.map(previewAction).find(Boolean);
  return action ? <Button icon="read" onClick={action.run}>{action.label}</Button> : null;
}

const Message = ({ id }: { id: string }) => (
  <Show of={useRead('queue.show', { id }, 5)}>{({ messages, trace }) => (
    <>
      {!messages?.length && <p class="notice">{t.left}</p>}
      {messages?.map(m => (
        <div class="section stack">
          <Facts of={[[t.subject, m.subject], [t.from, m.from], [t.account, m.account], [t.size, size(m.bytes)]]} />
          <PreviewButton entries={m.entries ?? []} />
          <EntryTable entries={m.entries ?? []} empty={t.left} />
        </div>
      ))}
      {trace && <Section title={t.story}><Story trace={trace} /></Section>}
    </>
  )}</Show>
);

const Quarantine = () => <><p class="muted">{t.quarantineHint}</p><Listing quarantined /></>;

const both = { Detail: Message, detailTitle: (id: string) => `${t.message} ${id}`, forDomains: true };

export const queueScreen: AdminScreen = { id: 'queue', key: 'q', icon: 'sent', title: () => t.queue, View: Queue, ...both };
export const quarantineScreen: AdminScreen = { id: 'quarantine', key: 'x', icon: 'shield', title: () => t.quarantine, View: Quarantine, ...both };
