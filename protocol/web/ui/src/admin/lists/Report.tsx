// What an import would do, or did.
import { useMemo } from 'preact/hooks';
import { number } from '../../core/format';
import type { ListLine, ListReport } from '../api.gen';
import { ApiError, Badge, Facts, labelFor, Table, terms, type Tone } from '../kit';
import { actions, columns, passwords, t } from './words';

type Action = keyof typeof actions;

/** What needs attention comes first. */
const order: Action[] = ['refuse', 'change', 'create', 'keep'];
const tones: Record<string, Tone> = { refuse: 'bad', change: 'warning', create: 'good' };

const named = (list?: string[]) => list?.map(column => columns[column] ?? column).join(', ');

/** Translates sentences from the node. Each may have its message at the same index. */
const sentences = (texts?: string[], messages?: ListReport['notes_message']) => texts?.map((text, i) => new ApiError(422, text, messages?.[i] ?? undefined).message) ?? [];

export function Summary({ of, busy }: { of: ListReport; busy: boolean }) {
  const counts = { refuse: of.refused, change: of.changed, create: of.created, keep: of.unchanged };
  const incomplete = !!(of.refused || of.doubtful || of.warnings?.length);
  return (
    <>
      <p role="status">{of.applied ? t.applied : busy ? t.busy : t.preview} {incomplete && t.attention} {of.applied && !!of.strengthening && t.strengthening}</p>
      <div class="row wrap">
        {order.map(action => counts[action] > 0 && <Badge tone={tones[action]}>{actions[action]}: {number(counts[action])}</Badge>)}
        {!!of.doubtful && <Badge tone="warning">{t.doubtful}: {number(of.doubtful)}</Badge>}
      </div>
      {sentences(of.warnings, of.warnings_message).map(text => <p class="notice">{text}</p>)}
      {sentences(of.notes, of.notes_message).map(text => <p>{text}</p>)}
      {of.columns && <Facts of={[[t.columns, named(of.columns)], [t.ignored, of.ignored?.join(', ')]]} />}
    </>
  );
}

function details(line: ListLine): string {
  const { problem, problem_message, cause, name, suspended, targets, password, changes } = line;
  if (problem) return new ApiError(cause === 'denied' ? 403 : 422, problem, problem_message).message;
  return [
    name, suspended && columns.suspended, targets?.join(', '), password && labelFor(passwords, password), changes && `${t.changes}: ${named(changes)}`,
    ...sentences(line.warnings, line.warnings_message), ...sentences(line.notes, line.notes_message),
  ].filter(Boolean).join(' · ');
}

/** Lines with warnings come right after the rejected ones. */
const rank = (line: ListLine) => (line.warnings ? 0.5 : order.indexOf(line.action as Action));

export function Lines({ of }: { of: ListReport }) {
  const rows = useMemo(() => [...of.lines ?? []].sort((a, b) => rank(a) - rank(b)), [of]);
  return (
    <Table rows={rows} empty={t.empty} search={line => `${line.address ?? ''} ${line.name ?? ''}`} columns={[
      [terms.address, line => line.address],
      [t.line, line => line.line],
      [terms.state, line => <Badge tone={line.warnings ? 'warning' : tones[line.action]}>{labelFor(actions, line.action)}</Badge>],
      [t.details, details],
    ]} />
  );
}
