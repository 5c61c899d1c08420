import { number } from '../../core/format';
import { showPreview } from '../../quarantine/Preview';
import { t as preview } from '../../quarantine/previewWords';
import type { QueueEntry, QueueFilterInput } from '../api.gen';
import { askForm, changeQuietly, may, read, refresh, terms, TextField, toast, type MenuItem } from '../kit';
import { count, pieces } from './entries';
import { actionNames, consequences, t } from './words';

type Action = keyof typeof actionNames;

async function act(request: { action: Action; filter: QueueFilterInput; up_to: number; reason?: string }) {
  let [done, skipped] = [0, 0];
  try {
    for await (const piece of pieces('queue.act', request, changeQuietly)) {
      done += piece.done;
      skipped += (piece.gone ?? 0) + (piece.skipped ?? 0);
    }
  } finally {
    refresh();
  }
  toast(`${t.done(number(done))} ${skipped ? t.skipped(number(skipped)) : ''}`);
}

/** Counts, asks and acts. Mail that comes in after the count is left alone. */
async function offer(action: Action, filter: QueueFilterInput) {
  const { entries, messages, last } = await count(filter);
  if (!entries) return toast(terms.noMatch);
  if (action === 'retry') return act({ action, filter, up_to: last });
  await askForm({
    title: `${actionNames[action]}?`,
    action: actionNames[action],
    initial: { reason: '' },
    fields: field => (
      <>
        <p><b>{t.concerns(number(messages), number(entries))}</b> {action === 'release' && filter.quarantined ? t.overrule : consequences[action]}</p>
        <TextField label={t.note} {...field('reason')} />
      </>
    ),
    submit: ({ reason }) => act({ action, filter, up_to: last, reason }),
  });
}

export function actionsOn(filter: QueueFilterInput, fitting: Action[] = ['retry', 'hold', 'release', 'bounce', 'delete']): MenuItem[] {
  if (!may('queue.act')) return [];
  const actions: Action[] = filter.quarantined ? ['release', 'delete'] : fitting;
  return actions.map(action => ({ label: actionNames[action], danger: action === 'delete', run: () => offer(action, filter) }));
}

/** Reading a message is audited, so it takes a click. */
export const previewAction = (e: QueueEntry) =>
  !!e.quarantined && may('quarantine.preview') && { label: preview.open, run: () => showPreview(() => read('quarantine.preview', { id: e.queue_id })) };

export const entryActions = (e: QueueEntry) =>
  actionsOn({ ids: [e.queue_id], recipient: e.recipient, quarantined: e.quarantined }, e.held ? ['release', 'bounce', 'delete'] : ['retry', 'hold', 'bounce', 'delete']);
