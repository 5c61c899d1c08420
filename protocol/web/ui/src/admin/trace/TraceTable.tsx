import './table.css';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { TraceCursor, TraceFilterInput, TracePage, TraceRow } from '../api.gen';
import { Badge, labelFor, Noted, read, Show, Table, type Tone, terms, useCursor, useFresh, when } from '../kit';
import { RowDialog, senderOf } from './RowDialog';
import { outcomes, reasons, t } from './tableWords';

const pageRows = 25;
const shownRecipients = 3;

/** The server bounds its work per call, so a rare match in much mail takes several calls. */
async function readPage(filter: TraceFilterInput, from: TraceCursor | undefined, wanted: () => boolean) {
  const rows: TraceRow[] = [];
  for (;;) {
    const piece: TracePage = await read('trace.search', { filter, from, limit: pageRows - rows.length });
    rows.push(...(piece.rows ?? []));
    from = piece.next;
    if (!from || rows.length >= pageRows || !wanted()) return { ...piece, rows };
  }
}

export function TraceTable({ filter, lastHours }: { filter: TraceFilterInput; lastHours: number }) {
  const [from, pager] = useCursor<TraceCursor>();
  const [open, setOpen] = useState<TraceRow>();
  const mounted = useRef(true);
  useEffect(
    () => () => {
      mounted.current = false;
    },
    [],
  );
  const since = () => (lastHours ? new Date(Date.now() - lastHours * 3_600_000).toISOString() : filter.since);
  const page = useFresh(() => readPage({ ...filter, since: since() }, from, () => mounted.current), { from });
  const time = (row: TraceRow) => (
    <button type="button" class="trace-open" aria-haspopup="dialog" onClick={() => setOpen(row)}>
      {when(row.time)}
    </button>
  );
  return (
    <Show of={page}>
      {({ rows, next, unreachable, outdated }) => (
        <>
          {unreachable && (
            <p class="notice warning" role="status">
              {t.unreachable(unreachable.join(', '))}
            </p>
          )}
          {outdated && (
            <p class="notice warning" role="status">
              {t.outdated(outdated.join(', '))}
            </p>
          )}
          <div class="trace-rows">
            <Table
              rows={rows}
              id={row => row.id}
              empty={t.nothing}
              columns={[
                [terms.time, time],
                [t.sender, row => <Noted note={row.client}>{senderOf(row)}</Noted>],
                [t.recipient, row => <Recipients row={row} />],
                [t.outcome, row => <Outcome row={row} />],
              ]}
            />
          </div>
          {pager(next)}
          {open && <RowDialog row={open} onClose={() => setOpen(undefined)} />}
        </>
      )}
    </Show>
  );
}

function Recipients({ row: { recipients = [], omitted = 0 } }: { row: TraceRow }) {
  const more = (recipients?.length ?? 0) + omitted - shownRecipients;
  return <Noted note={more > 0 && t.more(more)}>{recipients?.slice(0, shownRecipients).join(', ')}</Noted>;
}

const tones: Record<string, Tone> = {
  delivered: 'good',
  rejected: 'bad',
  failed: 'bad',
  quarantined: 'bad',
  deferred: 'warning',
  held: 'warning',
  junk: 'warning',
};

const Outcome = ({ row }: { row: TraceRow }) => (
  <Noted note={row.reply}>
    {row.outcomes?.map(outcome => (
      <span key={outcome}>
        <Badge tone={tones[outcome]}>{labelFor(outcomes, outcome)}</Badge>{' '}
      </span>
    ))}
    {row.reason && labelFor(reasons, row.reason)}
  </Noted>
);
