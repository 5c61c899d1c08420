// The default screen of a resource.
import type { ComponentType } from 'preact';
import { number } from '../../core/format';
import { common } from '../../core/words';
import {
  AddButton,
  type AdminScreen,
  type Column,
  confirmByName,
  confirmRemoval,
  type MenuItem,
  type Method,
  Show,
  Table,
  translate,
  useRead,
  when,
} from '../kit';
import { choiceLabel, type Field, fieldsOf, keysOf, nameOf, type Resource, send, type Values } from './described';
import { add, edit } from './form';
import { t } from './words';

/** What a screen has in addition to the default. */
export interface Extras {
  resource: string;
  icon: AdminScreen['icon'];
  action?: (row: Values) => MenuItem;
  /** Shown below a table that has rows. */
  Below?: ComponentType;
}

export const resourceScreen = (resource: Resource, extras?: Extras): AdminScreen => ({
  id: resource.section.replaceAll('_', '-'),
  icon: extras?.icon ?? 'settings',
  title: () => translate(resource.title),
  needs: resource.list.method as Method,
  View: () => (
    <Show of={useRead(resource.list.method as Method)}>
      {rows => <Rows {...extras} of={resource} rows={rows as Values[]} />}
    </Show>
  ),
});

function cell(f: Field, value: unknown): string {
  if (Array.isArray(value)) return value.map(entry => choiceLabel(f, entry)).join(', ');
  if (typeof value === 'number') return number(value);
  return f.type === 'time' ? when(value as string) : choiceLabel(f, value);
}

/** All flags share one column. A column that is empty in every row is left out. */
function columnsOf(resource: Resource, rows: Values[]): Column<Values>[] {
  const shown = fieldsOf(resource).filter(f => !f.detail && !f.secret);
  const flags = (row: Values) => shown.flatMap(f => (f.type === 'bool' && row[f.name] ? translate(f.label) : []));
  const columns = shown
    .filter(f => f.type !== 'bool')
    .map((f): Column<Values> => [translate(f.label), row => cell(f, row[f.name])]);
  columns.push([t.options, row => flags(row).join('; ')]);
  return columns.filter(([, text]) => rows.some(text));
}

function remove(resource: Resource, row: Values) {
  const ask = resource.confirm ? confirmByName : confirmRemoval;
  return ask(nameOf(resource, row), translate(resource.removal), () => send(resource.remove, keysOf(resource, row)));
}

function Rows({ of: resource, rows, action, Below }: Partial<Extras> & { of: Resource; rows: Values[] }) {
  const columns = columnsOf(resource, rows);
  return (
    <>
      <Table
        rows={rows}
        id={row => nameOf(resource, row)}
        search={row => columns.map(([, text]) => text(row)).join(' ')}
        empty={translate(resource.empty)}
        columns={columns}
        actions={row => [
          { label: common.edit, run: () => edit(resource, row) },
          action?.(row),
          { label: translate(resource.remove.label), danger: true, run: () => remove(resource, row) },
        ]}
      >
        <AddButton run={() => add(resource, rows)}>{translate((resource.add ?? resource.set).label)}</AddButton>
      </Table>
      {Below && rows.length > 0 && <Below />}
    </>
  );
}
