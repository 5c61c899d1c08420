// The screen of the filters. Each change is saved as it is made.
import './filters.css';
import { mailboxById, mailboxLabel } from '../core/mailboxes';
import type { Screen } from '../core/parts';
import { common } from '../core/words';
import { announce, ask, Button, Checkbox, fail, IconButton, Pending, toast, useLoad } from '../kit';
import { useKeptFocus } from '../kit/keptFocus';
import { FilterForm } from './FilterForm';
import { Scripts } from './Scripts';
import type { Filter } from './sieve';
import { changeFilters, load, runs } from './store';
import { fields, relations, t, verbs } from './words';

export const filterSettings: Screen = { id: 'filters', icon: 'filter', title: () => t.filters, View: Filters };

type Edit = (filters: Filter[]) => Filter[];

const without = (filter: Filter): Edit => all => all.filter(other => other.id !== filter.id);
const changed = (filter: Filter, to: Partial<Filter>): Edit => all => all.map(other => (other.id === filter.id ? { ...other, ...to } : other));
const saved = (filter: Filter): Edit => all => (all.some(other => other.id === filter.id) ? changed(filter, filter)(all) : [...all, filter]);
const placed = (filter: Filter, at: number): Edit => all => without(filter)(all).toSpliced(at, 0, all.find(other => other.id === filter.id) ?? filter);

function Filters() {
  const loaded = useLoad(load, [], 'SieveScript');
  useKeptFocus();
  if (!loaded.value) return <Pending of={loaded} />;
  const { filters, ours } = loaded.value;
  const apply = (edit: Edit) => changeFilters(edit).finally(loaded.reload);
  const save = (filter: Filter) => apply(saved(filter)).then(() => toast(common.saved));
  const open = (filter?: Filter) => ask(close => <FilterForm filter={filter} onSave={save} onClose={close} />);
  return (
    <>
      <div class="section stack">
        <p class="muted">{t.intro}</p>
        {filters.length > 0 && !runs(loaded.value, ours!) && (
          <p class="notice warning row"><span class="grow">{t.paused}</span><Button onClick={() => apply(all => all).catch(fail)}>{t.resume}</Button></p>
        )}
        {filters.length === 0 ? <p>{t.none}</p> : (
          <ol class="items filter-list">
            {filters.map((filter, at) => <Row key={filter.id} {...{ filter, at, apply }} count={filters.length} onEdit={() => open(filter)} />)}
          </ol>
        )}
        <Button kind="primary" icon="plus" onClick={() => open()}>{t.newFilter}</Button>
      </div>
      <Scripts stored={loaded.value} reload={loaded.reload} />
    </>
  );
}

function Row({ filter, at, count, apply, onEdit }: { filter: Filter; at: number; count: number; apply: (edit: Edit) => Promise<unknown>; onEdit: () => void }) {
  const move = (to: number) => to >= 0 && to < count && apply(placed(filter, to)).then(() => announce(t.place(to + 1, count)), fail);
  const undo = { label: common.undo, run: () => apply(placed(filter, at)).catch(fail) };
  const remove = () => apply(without(filter)).then(() => toast(t.deleted, { action: undo }), fail);
  return (
    <li>
      <div class="grow"><Checkbox label={filter.name} hint={summary(filter)} value={filter.on} onValue={on => apply(changed(filter, { on })).catch(fail)} /></div>
      <div class="filter-buttons">
        <IconButton icon="up" label={`${t.up}: ${filter.name}`} aria-disabled={at === 0} onClick={() => move(at - 1)} />
        <IconButton icon="down" label={`${t.down}: ${filter.name}`} aria-disabled={at === count - 1} onClick={() => move(at + 1)} />
        <IconButton icon="edit" label={`${common.edit}: ${filter.name}`} onClick={onEdit} />
        <IconButton icon="trash" label={`${common.delete}: ${filter.name}`} onClick={remove} />
      </div>
    </li>
  );
}

function summary({ match, conditions, actions }: Filter): string {
  const tests = conditions.map(c => `${c.field === 'header' ? c.header : fields[c.field]} ${relations[c.relation]} “${c.value}”`);
  const effects = actions.map(({ verb, value, mailboxId }) => {
    const mailbox = (verb === 'move' || verb === 'copy') && mailboxById(mailboxId);
    return value ? `${verbs[verb]} “${mailbox ? mailboxLabel(mailbox) : value}”` : verbs[verb];
  });
  return `${match === 'always' ? t.always : tests.join(match === 'any' ? t.or : t.and)}: ${effects.join('; ')}`;
}
