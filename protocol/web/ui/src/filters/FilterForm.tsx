import type { ComponentType } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { createMailbox, mailboxById, mailboxes, mailboxName } from '../core/mailboxes';
import type { Mailbox } from '../core/types';
import { common } from '../core/words';
import { Button, Checkbox, Dialog, Form, IconButton, Select, TextField } from '../kit';
import { ActionFields, argumentOf, ConditionFields, pathOf, type Edited } from './fields';
import type { Action, Condition, Filter } from './sieve';
import { t } from './words';

const blankCondition: Condition = { field: 'from', relation: 'contains', value: '' };

const blankFilter = (): Filter => ({
  id: crypto.randomUUID().slice(0, 8), name: '', on: true,
  match: 'all', conditions: [blankCondition], actions: [{ verb: 'move', value: '' }], stop: true, spam: false,
});

export function FilterForm(props: { filter?: Filter; onSave: (filter: Filter) => Promise<unknown>; onClose: () => void }) {
  const [filter, setFilter] = useState(props.filter ?? blankFilter);
  const bound = <K extends keyof Filter>(key: K) => ({ value: filter[key], onValue: (value: Filter[K]) => setFilter(last => ({ ...last, [key]: value })) });
  async function save() {
    await props.onSave(await finished(filter));
    props.onClose();
  }
  return (
    <Dialog title={props.filter ? t.editFilter : t.newFilter} onClose={props.onClose} wide>
      <Form onSubmit={save} onCancel={props.onClose}>
        <TextField name="name" label={t.name} required pattern=".*\S.*" maxLength={100} autocomplete="off" {...bound('name')} />
        <Select<Filter['match']> name="match" label={t.match} options={[['all', t.all], ['any', t.any], ['always', t.always]]} {...bound('match')} />
        {filter.match !== 'always' && <Rows noun={t.condition} add={t.addCondition} blank={blankCondition} Fields={ConditionFields} {...bound('conditions')} />}
        <h3>{t.actions}</h3>
        <Rows<Action> noun={t.action} add={t.addAction} blank={{ verb: 'read', value: '' }} Fields={ActionFields} {...bound('actions')} />
        {filter.actions.some(({ verb }) => argumentOf(verb) === 'address') && <p class="notice">{t.forwardHint}</p>}
        {!endsDelivery(filter) && <Checkbox name="stop" label={t.stop} {...bound('stop')} />}
        <Checkbox name="spam" label={t.spam} {...bound('spam')} />
      </Form>
    </Dialog>
  );
}

/** One or more rows of controls. When one comes or goes, the focus is on the last. */
function Rows<T>({ value: rows, onValue, noun, add, blank, Fields }: Edited<T[]> & { noun: string; add: string; blank: T; Fields: ComponentType<Edited<T>> }) {
  const box = useRef<HTMLDivElement>(null);
  const count = useRef(rows.length);
  useLayoutEffect(() => {
    if (count.current !== rows.length) box.current!.querySelector<HTMLElement>('fieldset:last-of-type select')!.focus();
    count.current = rows.length;
  });
  return (
    <div class="stack filter-rows" ref={box}>
      {rows.map((row, i) => (
        <fieldset key={i} class="row" aria-label={`${noun} ${i + 1}`}>
          <div class="row wrap grow"><Fields value={row} onValue={changed => onValue(rows.with(i, changed))} /></div>
          {rows.length > 1 && <IconButton icon="close" label={`${common.delete}: ${noun} ${i + 1}`} onClick={() => onValue(rows.toSpliced(i, 1))} />}
        </fieldset>
      ))}
      <Button kind="quiet" icon="plus" onClick={() => onValue([...rows, blank])}>{add}</Button>
    </div>
  );
}

/** RFC 5429 §2.4: a script that refuses a message and also files it fails. */
const endsDelivery = (filter: Filter) => filter.actions.some(action => action.verb === 'reject' || action.verb === 'discard');

const tidy = (text: string) => text.trim().normalize();

/** The filter as it is saved, with its folders made. */
async function finished(filter: Filter): Promise<Filter> {
  if (endsDelivery(filter) && filter.actions.length > 1) throw new Error(t.alone);
  const actions = filter.actions.map(action => ({ ...action, value: tidy(action.value) }));
  const wrong = actions.find(action => argumentOf(action.verb) === 'address' && !/^[^\s@<>,;]+@[^\s@<>,;]+$/.test(action.value));
  if (wrong) throw new Error(t.noAddress(wrong.value));
  for (const action of actions.filter(({ verb }) => argumentOf(verb) === 'folder')) {
    const mailbox = mailboxById(action.mailboxId) ?? (await needFolder(action.value));
    Object.assign(action, { mailboxId: mailbox.id, value: pathOf(mailbox) });
  }
  const conditions = filter.conditions.map(condition => ({ ...condition, value: tidy(condition.value) }));
  return { ...filter, name: tidy(filter.name), conditions, actions, stop: filter.stop || endsDelivery(filter) };
}

async function needFolder(path: string): Promise<Mailbox> {
  let folder: Mailbox | undefined;
  for (const name of path.split('/').map(tidy)) {
    const parentId: string | null = folder?.id ?? null;
    folder = mailboxes.value.find(m => m.parentId === parentId && [m.name, mailboxName(m)].includes(name)) ?? (await createMailbox(name, parentId));
  }
  return folder!;
}
