// Entries that a filter chooses, a page at a time, and actions on all of them.
import type { QueueFilterInput, QueuePlace } from '../api.gen';
import { Actions, Checkbox, may, ofAll, SearchField, Select, Show, terms, TextField, useCursor, useFields, useFresh, useSettled, verbatim, type Binder } from '../kit';
import { actionsOn } from './actions';
import { readPage } from './entries';
import { EntryTable } from './EntryTable';
import { states, t } from './words';

const blank = { recipient: '', sender: '', reason: '', account: '', owner: '', queue: '', hours: '', held: false };

/** A whole address means itself alone; anything less is a part of one. */
const pattern = (text: string) => (!text || /\*|^<>$|.@.+\../.test(text) ? text : `*${text}*`);

export function Listing({ quarantined }: { quarantined?: boolean }) {
  const [typed, field] = useFields(blank);
  const { hours, recipient, sender, ...rest } = useSettled(typed);
  const filter = { ...rest, quarantined, recipient: pattern(recipient.trim()), sender: pattern(sender.trim()), older_than_ms: Math.round(Number(hours) * 3_600_000) };
  return (
    <>
      <div class="row tools"><SearchField label={t.findRecipient} {...field('recipient')} /></div>
      <details><summary>{t.filters}</summary><Filters field={field} quarantined={quarantined} /></details>
      <Page key={JSON.stringify(filter)} filter={filter} empty={Object.values(typed).some(Boolean) ? terms.noMatch : quarantined ? t.nothingKept : t.empty} />
    </>
  );
}

const Filters = ({ field, quarantined }: { field: Binder<typeof blank>; quarantined?: boolean }) => (
  <div class="columns">
    <TextField label={t.sender} {...verbatim} {...field('sender')} />
    <TextField label={t.reason} {...field('reason')} />
    <TextField label={t.olderThan} type="number" min={0} {...field('hours')} />
    {!quarantined && (
      <>
        <TextField label={t.account} {...verbatim} {...field('account')} />
        {ofAll() && <TextField label={t.owner} {...verbatim} {...field('owner')} />}
        <Select label={t.queue} options={[['', terms.all], ['in', states.in], ['local', states.local], ['remote', states.remote]]} {...field('queue')} />
        <Checkbox label={t.onlyHeld} {...field('held')} />
      </>
    )}
  </div>
);

function Page({ filter, empty }: { filter: QueueFilterInput; empty: string }) {
  const [from, pager] = useCursor<QueuePlace>();
  return (
    <Show of={useFresh(() => readPage(filter, from), { from }, 5)}>{({ entries, next }) => (
      <>
        {entries.length > 0 && may('queue.act') && <div class="row end muted">{t.allMatching}<Actions of={t.allMatching} items={actionsOn(filter)} /></div>}
        <EntryTable entries={entries} empty={from ? terms.noMatch : empty} />
        {pager(next)}
      </>
    )}</Show>
  );
}
