// Migrations from IMAP servers. The cluster runs them; this screen starts and watches them.
import { href } from '../../core/router';
import type { Migration } from '../api.gen';
import {
  ActionButton,
  AddButton,
  type AdminScreen,
  ask,
  Badge,
  change,
  confirm,
  confirmRemoval,
  Dialog,
  labelFor,
  Noted,
  read,
  Show,
  Table,
  type Tone,
  terms,
  useRead,
  when,
} from '../kit';
import { askMigration } from './MigrationForm';
import { causes, kinds, states, t } from './words';

export const migrationScreen: AdminScreen = {
  id: 'migration',
  icon: 'move',
  title: () => t.title,
  View: () => (
    <>
      <p class="muted">{t.intro}</p>
      <Show of={useRead('migration.list', {}, 2)}>{all => <Migrations all={all} />}</Show>
    </>
  ),
};

const isActive = (m: Migration) => m.state === 'waiting' || m.state === 'running';
const isInterrupted = (m: Migration) => m.state === 'failed' || m.state === 'stopped';
const canRun = (m: Migration) => !isActive(m) && m.state !== 'finished';
const nameOf = (m: Migration) => m.address || t.removedAccount;

/** How many migrations one request may name. */
const batchSize = 1000;

async function inBatches(list: Migration[], call: (accounts: string[]) => Promise<unknown>) {
  for (let i = 0; i < list.length; i += batchSize) await call(list.slice(i, i + batchSize).map(m => m.id));
}

const stop = (list: Migration[]) => inBatches(list, accounts => change('migration.stop', { accounts }));
const remove = (list: Migration[]) => inBatches(list, accounts => change('migration.remove', { accounts }));
const run = (list: Migration[], final = false) =>
  inBatches(list, accounts => change('migration.run', { accounts, final }));

/** An interrupted final sync stays a final sync. */
async function retry(list: Migration[]) {
  for (const final of [false, true])
    await run(
      list.filter(m => !!m.final === final),
      final,
    );
}

async function finalSync(list: Migration[]) {
  if (await confirm({ title: `${t.final}?`, text: t.finalDoes(list.length), action: t.final })) await run(list, true);
}

function Migrations({ all }: { all: Migration[] }) {
  const forAll = (label: string, applies: (m: Migration) => boolean, action: (list: Migration[]) => Promise<unknown>) =>
    all.length > 1 &&
    all.some(applies) && (
      <ActionButton key={label} run={() => action(all.filter(applies))}>
        {label}
      </ActionButton>
    );
  return (
    <Table
      rows={all}
      id={m => m.address || m.id}
      empty={t.empty}
      search={
        all.length > 10 ? m => `${m.address} ${m.request.user} ${m.request.server} ${states[m.state]}` : undefined
      }
      columns={[
        [
          t.account,
          m => (
            <Noted note={m.request.server}>
              {m.address ? <a href={href('accounts', m.address)}>{m.address}</a> : nameOf(m)}
            </Noted>
          ),
        ],
        [terms.state, m => <State {...m} />],
        [t.progress, m => <Progress {...m} />],
      ]}
      actions={m => [
        isActive(m) && { label: t.stop, run: () => stop([m]) },
        isInterrupted(m) && { label: t.retry, run: () => retry([m]) },
        m.state === 'copied' && { label: m.failed ? t.retry : t.sync, run: () => run([m]) },
        canRun(m) && { label: t.final, run: () => finalSync([m]) },
        m.problems > 0 && { label: t.report, run: () => showReport(m) },
        !isActive(m) && { label: t.edit, run: () => askMigration(m.request) },
        {
          label: terms.remove,
          danger: true,
          run: () => confirmRemoval(`${t.title}: ${nameOf(m)}`, t.removeDoes, () => remove([m])),
        },
      ]}
    >
      <AddButton run={() => askMigration()}>{t.add}</AddButton>
      {forAll(t.stopAll, isActive, stop)}
      {forAll(t.retryAll, isInterrupted, retry)}
      {forAll(t.finalAll, canRun, finalSync)}
      {forAll(t.clear, m => m.state === 'finished', remove)}
    </Table>
  );
}

const tones: Record<string, Tone> = { stopped: 'warning', failed: 'bad', copied: 'good', finished: 'good' };

function State(m: Migration) {
  const note = m.waiting ? t.paused(m.waiting) : isActive(m) ? m.folder : when(m.updated);
  return (
    <>
      <Noted note={note}>
        <Badge tone={m.state === 'copied' && m.failed ? 'warning' : tones[m.state]}>{labelFor(states, m.state)}</Badge>
        {m.final && isActive(m) && ` ${t.final}`}
      </Noted>
      {m.failure && (
        <Noted note={m.failure.error}>
          <p class="field-error">{causes[m.failure.cause] ?? causes.other}</p>
        </Noted>
      )}
    </>
  );
}

function Progress(m: Migration) {
  const ended = m.state === 'copied' || m.state === 'finished';
  if (!m.total && !ended) return null;
  return (
    <>
      {!ended && <progress aria-label={`${t.progress}: ${nameOf(m)}`} max={m.total} value={m.done} />}
      <Noted note={ended && t.newInRun(m.imported)}>
        <p>{t.messagesOf(m.done, m.total)}</p>
      </Noted>
      {m.failed > 0 && (
        <ActionButton kind="danger" run={() => showReport(m)}>
          {t.failedItems(m.failed)}
        </ActionButton>
      )}
    </>
  );
}

async function showReport(m: Migration) {
  const problems = await read('migration.problems', { id: m.id });
  await ask(close => (
    <Dialog title={`${t.report}: ${nameOf(m)}`} wide onClose={close}>
      <Table
        rows={problems}
        empty={t.reportEmpty}
        columns={[
          [t.where, p => p.where],
          [terms.state, p => <Badge tone={p.kind === 'failed' ? 'bad' : undefined}>{labelFor(kinds, p.kind)}</Badge>],
          [t.reason, p => p.reason],
        ]}
      />
      {m.problems > problems.length && <p class="muted">{t.reportCut(problems.length, m.problems)}</p>}
    </Dialog>
  ));
}
