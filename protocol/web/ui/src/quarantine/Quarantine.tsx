// Mail that checks have kept back. The server decides which messages the user may preview.
import './quarantine.css';
import { longDate, shortDate } from '../core/format';
import { call, JmapError, set } from '../core/jmap';
import type { Screen } from '../core/parts';
import { common, words } from '../core/words';
import { Button, confirm, fail, Icon, Pending, toast, useLoad } from '../kit';
import { useKeptFocus } from '../kit/keptFocus';
import { showPreview } from './Preview';
import { t as preview } from './previewWords';

const t = words('quarantine', {
  quarantine: 'Quarantine',
  intro: 'These messages were quarantined because they look harmful or deceptive.',
  none: 'No messages are in quarantine.',
  older: 'Older messages not shown: {1}',
  outgoing: 'Not sent',
  from: 'From',
  to: 'To',
  date: 'Date',
  reason: 'Reason',
  virus: 'Virus detected',
  attachment: 'Potentially dangerous attachment',
  suspect: 'Flagged by mail filtering',
  number: 'ID',
  until: 'Expires',
  release: 'Release message',
  warning:
    'The sender may be forged, and links or attachments may be harmful. Release the message only if you were expecting it.',
  released: 'Message released for delivery',
  ask: 'Request release',
  asked: 'Release request sent to the administrator',
  forGood: 'The message will be permanently deleted.',
  deleted: 'Message deleted',
  gone: 'The message is no longer in quarantine',
});

export const quarantineScreen: Screen = { id: 'quarantine', icon: 'shield', title: () => t.quarantine, View: Quarantine };

type Kept = Record<'id' | 'queueId' | 'from' | 'to' | 'subject' | 'reason' | 'receivedAt' | 'expiresAt', string> &
  Record<'isOutgoing' | 'isRequested' | 'mayRelease' | 'mayDelete' | 'mayPreview', boolean>;

function Quarantine() {
  const loaded = useLoad(() => call<{ list: Kept[]; total: number }>('QuarantinedEmail/get'));
  useKeptFocus();
  if (!loaded.value) return <Pending of={loaded} />;
  const { list, total } = loaded.value;
  if (total === 0) return <p class="empty"><Icon name="shield" />{t.none}</p>;
  return (
    <>
      <p class="muted">{t.intro}</p>
      {list.map(kept => <Card key={kept.id} kept={kept} reload={loaded.reload} />)}
      {total > list.length && <p class="notice">{t.older(total - list.length)}</p>}
    </>
  );
}

/** The checks' own words are for administrators, and in English. */
function explained(reason: string): string {
  const kind = reason.includes('clamd: virus') ? t.virus : reason.includes('attachment: ') ? t.attachment : t.suspect;
  return `${kind} (${reason.replace(/^quarantined /, '')})`;
}

function Card({ kept, reload }: { kept: Kept; reload: () => void }) {
  const title = kept.subject || common.noSubject;
  // A release that is repeated at another node finds nothing.
  const failed = (error: unknown) => (error instanceof JmapError && error.type === 'notFound' ? toast(t.gone) : fail(error));
  const act = (args: object, done: string) => set('QuarantinedEmail', args).then(() => toast(done), failed).then(reload);
  const request = () => act({ update: { [kept.id]: { isRequested: true } } }, t.asked);
  async function release() {
    if (await confirm({ title, text: t.warning, action: t.release, danger: true })) await act({ update: { [kept.id]: { isReleased: true } } }, t.released);
  }
  async function remove() {
    if (await confirm({ title, text: t.forGood, action: common.delete, danger: true })) await act({ destroy: [kept.id] }, t.deleted);
  }
  const facts = [[t.from, kept.from], [t.to, kept.to], [t.date, longDate(kept.receivedAt)], [t.reason, explained(kept.reason)], [t.number, kept.queueId],
    [t.until, shortDate(kept.expiresAt)]];
  return (
    <article class="card stack quarantined" aria-label={title}>
      <h2>{title} {kept.isOutgoing && <span class="badge">{t.outgoing}</span>}</h2>
      <dl>{facts.map(([name, value]) => <div key={name}><dt class="muted">{name}</dt><dd>{value}</dd></div>)}</dl>
      <div class="row wrap">
        {kept.mayPreview && <Button icon="read" onClick={() => showPreview(() => call('QuarantinedEmail/preview', { id: kept.id }))}>{preview.open}</Button>}
        {kept.mayRelease && <Button icon="inbox" onClick={release}>{t.release}</Button>}
        {!kept.mayRelease && (kept.isRequested ? <p class="notice">{t.asked}</p> : <Button icon="person" onClick={request}>{t.ask}</Button>)}
        {kept.mayDelete && <Button icon="trash" onClick={remove}>{common.delete}</Button>}
      </div>
    </article>
  );
}
