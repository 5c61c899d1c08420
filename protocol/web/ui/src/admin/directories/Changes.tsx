// What a sync would do, or has done.
import { number } from '../../core/format';
import type { SyncReport } from '../api.gen';
import { ask, askForm, Dialog, Facts, Table, terms, toast, translate, type RequestOf } from '../kit';
import { askDirectory } from './api';
import { actions, t } from './words';

const Changes = ({ report }: { report: SyncReport }) => (
  <div class="stack">
    {report.held && <p class="notice warning">{t.held}: {translate(report.held_message, report.held)}</p>}
    <Facts of={[[t.accounts, number(report.accounts)], [t.groups, number(report.groups)], [t.problems, report.problems?.length]]} />
    <Table rows={report.changes} empty={t.noChanges} search={(report.changes?.length ?? 0) > 10 ? c => `${c.address} ${c.detail ?? ''}` : undefined}
      columns={[[terms.address, c => c.address], [t.change, c => actions[c.action]], [t.detail, c => c.detail]]} />
  </div>
);

/** Shows what a request would change, and makes it if the administrator agrees. Who has seen new settings held back and agrees has forced them. */
export async function previewThen<V extends 'add' | 'set' | 'sync'>(verb: V, request: RequestOf<`directory.${V}`>): Promise<SyncReport | undefined> {
  const method: `directory.${'add' | 'set' | 'sync'}` = `directory.${verb}`;
  const report = await askDirectory(method, { ...request, dry_run: true });
  const force = verb === 'set' && !!report.held;
  return askForm({
    title: t.preview, action: t.apply, wide: true, initial: {},
    fields: () => <Changes report={report} />,
    submit: () => askDirectory(method, { force, ...request }),
  });
}

export async function syncNow(name: string) {
  const report = await askDirectory('directory.sync', { name });
  if (!report.changes?.length) return toast(t.noChanges);
  await ask(close => <Dialog title={t.changed} wide onClose={close}><Changes report={report} /></Dialog>);
}
