// The details of a row: the story of an accepted message, or the facts of a rejection.
import { locale } from '../../core/format';
import { href } from '../../core/router';
import type { TraceRow } from '../api.gen';
import { Dialog, Facts, labelFor, orNone, Show, terms, translate, useRead } from '../kit';
import { t as queue } from '../queue/words';
import { Story } from './Story';
import { advice, outcomes, reasons, stages, t } from './tableWords';

export const senderOf = ({ sender }: TraceRow) => (sender === '' ? queue.noSender : sender);

export function RowDialog({ row, onClose }: { row: TraceRow; onClose: () => void }) {
  const title = row.stage ? labelFor(outcomes, row.outcomes?.[0] ?? '') : `${queue.message} ${row.id}`;
  return (
    <Dialog wide title={title} onClose={onClose}>
      {row.stage ? <Rejection row={row} /> : <Accepted row={row} />}
    </Dialog>
  );
}

function Accepted({ row }: { row: TraceRow }) {
  const place = row.outcomes?.includes('quarantined')
    ? 'quarantine'
    : row.outcomes?.some(o => o === 'queued' || o === 'held') && 'queue';
  return (
    <>
      <Show of={orNone(useRead('trace', { what: row.id }))}>
        {traces => (traces[0] ? <Story trace={traces[0]} /> : t.nothing)}
      </Show>
      {place && (
        <a class="button" href={href(place, row.id)}>
          {place === 'queue' ? t.openQueue : t.openQuarantine}
        </a>
      )}
    </>
  );
}

function Rejection({ row }: { row: TraceRow }) {
  const reason = row.reason ?? '';
  const recipients = [...(row.recipients ?? []), ...(row.omitted ? [t.more(row.omitted)] : [])];
  return (
    <>
      <p class="notice">
        <strong>{labelFor(reasons, reason)}.</strong> {Object.hasOwn(advice, reason) && labelFor(advice, reason)}{' '}
        {row.outcomes?.includes('deferred') && t.willRetry}
      </p>
      <Facts
        of={[
          [
            t.reply,
            <code key="reply" translate={false}>
              {row.reply}
            </code>,
          ],
          [t.filtering, translate(row.checks_message, row.checks)],
          [t.stage, labelFor(stages, row.stage ?? '')],
          [terms.time, new Date(row.time).toLocaleString(locale.value, { dateStyle: 'medium', timeStyle: 'medium' })],
          [t.sender, senderOf(row)],
          [t.recipient, recipients.join(', ')],
          [queue.account, row.account],
          [t.client, row.client],
          ['HELO', row.helo],
          ['Message-ID', row.message_id],
          [t.node, row.node],
        ]}
      />
    </>
  );
}
