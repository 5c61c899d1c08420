// Tables. On a phone each row becomes a card, with the column's title before each value.
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { fold, number } from '../../core/format';
import { fail, IconButton, Menu, TextField, type MenuItem } from '../../kit';
import { useKeptFocus } from '../../kit/keptFocus';
import { verbatim } from './forms';
import { terms } from './words';

export type Column<T> = [title: string, cell: (row: T) => ComponentChildren];

interface Rows<T> {
  rows: T[];
  columns: (Column<T> | false)[];
  /** What tells a row from the others, for people too. Without it, its place does. */
  id?: (row: T) => string;
  /** The row's menu. What an item throws is shown. */
  actions?: (row: T) => (MenuItem | false | undefined)[];
}

interface Props<T> extends Omit<Rows<T>, 'rows'> {
  /** Go encodes an empty list as null. */
  rows: T[] | null;
  /** Stands in the place of no rows. */
  empty: string;
  /** Adds a search box, which looks for each of its words in this text, whatever the case and the marks. */
  search?: (row: T) => string;
  /** Buttons and filters above the table. */
  children?: ComponentChildren;
}

export const pageSize = 50;

export function Table<T>({ rows: given, empty, search, children, ...rest }: Props<T>) {
  const rows = given ?? [];
  const [query, setQuery] = useState('');
  const [wanted, setFirst] = useState(0);
  const texts = useMemo(() => (search && query ? rows.map(row => fold(search(row))) : []), [rows, !query]);
  const sought = fold(query).split(/\s+/);
  const found = query ? rows.filter((_, i) => sought.every(word => texts[i].includes(word))) : rows;
  const first = wanted < found.length ? wanted : 0;
  useKeptFocus();
  return (
    <>
      {(search || children) && (
        <div class="row wrap tools">
          {search && <SearchField value={query} onValue={text => { setQuery(text); setFirst(0); }} />}
          {children}
        </div>
      )}
      {found.length ? <Grid {...rest} rows={found.slice(first, first + pageSize)} /> : <p class="notice muted" role="status">{rows.length ? terms.noMatch : empty}</p>}
      {found.length > pageSize && <Pager first={first} count={found.length} onFirst={setFirst} />}
    </>
  );
}

export const SearchField = ({ label = terms.search, ...rest }: { label?: string; value: string; onValue: (text: string) => void }) => (
  <TextField type="search" label={label} hideLabel placeholder={label} {...verbatim} {...rest} />
);

function Grid<T>({ rows, columns, id, actions }: Rows<T>) {
  const shown = columns.filter(column => !!column);
  return (
    <table class="table">
      <thead><tr>{shown.map(([title]) => <th scope="col">{title}</th>)}{actions && <th scope="col"><span class="sr-only">{terms.actions}</span></th>}</tr></thead>
      <tbody>
        {rows.map((row, i) => (
          <tr key={id?.(row) ?? i}>
            {shown.map(([title, cell]) => <td data-title={title}><div>{cell(row)}</div></td>)}
            {actions && <td class="row-actions"><Actions of={id?.(row) ?? String(i + 1)} items={actions(row)} /></td>}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Actions({ of, items }: { of: string; items: (MenuItem | false | undefined)[] }) {
  const guarded = items.filter(item => !!item).map(item => ({ ...item, run: () => Promise.resolve(item.run()).catch(fail) }));
  return guarded.length ? <Menu label={`${terms.actions}: ${of}`} items={guarded} /> : null;
}

const Turner = ({ back, on, children }: { back?: () => void; on?: () => void; children?: ComponentChildren }) => (
  <div class="row end pager">
    {children}
    <IconButton icon={{ path: 'm14 7-5 5 5 5' }} label={terms.previous} disabled={!back} onClick={back} />
    <IconButton icon="right" label={terms.next} disabled={!on} onClick={on} />
  </div>
);

export const Pager = ({ first, count, onFirst }: { first: number; count: number; onFirst: (first: number) => void }) => (
  <Turner back={first ? () => onFirst(first - pageSize) : undefined} on={first + pageSize < count ? () => onFirst(first + pageSize) : undefined}>
    <span class="muted" role="status">{terms.range(number(first + 1), number(Math.min(count, first + pageSize)), number(count))}</span>
  </Turner>
);

/** For lists in which each page names where the next begins: where this one does, and what makes its buttons. */
export function useCursor<C>(): [C | undefined, (next?: C) => ComponentChildren] {
  const [trail, setTrail] = useState<C[]>([]);
  const back = trail.length ? () => setTrail(trail.slice(0, -1)) : undefined;
  return [trail.at(-1), next => !!(back || next) && <Turner back={back} on={next ? () => setTrail([...new Set([...trail, next])]) : undefined} />];
}
