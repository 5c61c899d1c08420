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

export function Summary({ of, busy }: { of: ListReport; busy: boolean }) {
  const counts = { refuse: of.refused, change: of.changed, create: of.created, keep: of.unchanged };
  return (
    <>
      <p role="status">{of.applied ? t.applied : busy ? t.busy : t.preview} {of.applied && !!of.strengthening && t.strengthening}</p>
      <div class="row wrap">{order.map(action => counts[action] > 0 && <Badge tone={tones[action]}>{actions[action]}: {number(counts[action])}</Badge>)}</div>
      {of.columns && <Facts of={[[t.columns, named(of.columns)], [t.ignored, of.ignored?.join(', ')]]} />}
    </>
  );
}

function details({ problem, problem_message, cause, name, targets, password, changes }: ListLine): string {
  if (problem) return new ApiError(cause === 'denied' ? 403 : 422, problem, problem_message).message;
  return [name, targets?.join(', '), password && labelFor(passwords, password), changes && `${t.changes}: ${named(changes)}`].filter(Boolean).join(' · ');
}

export function Lines({ of }: { of: ListReport }) {
  const rows = useMemo(() => order.flatMap(action => of.lines?.filter(line => line.action === action) ?? []), [of]);
  return (
    <Table rows={rows} empty={t.empty} search={line => `${line.address ?? ''} ${line.name ?? ''}`} columns={[
      [terms.address, line => line.address],
      [t.line, line => line.line],
      [terms.state, line => <Badge tone={tones[line.action]}>{labelFor(actions, line.action)}</Badge>],
      [t.details, details],
    ]} />
  );
}
