// The controls of one condition and of one action.
import { lineage, mailboxById, mailboxLabel, mailboxTree } from '../core/mailboxes';
import type { Mailbox } from '../core/types';
import { Select, TextField } from '../kit';
import type { Action, Condition, Field, Relation, Verb } from './sieve';
import { fields, relations, t, verbs } from './words';

export interface Edited<T> {
  value: T;
  onValue: (value: T) => void;
}

const options = <K extends string>(names: Record<K, string>, keys = Object.getOwnPropertyNames(names) as K[]) => keys.map(key => [key, names[key]] as [K, string]);

function relationsOf(field: Field): Relation[] {
  if (field === 'size') return ['over', 'under'];
  return field === 'body' || field === 'list' ? ['contains', 'lacks'] : ['contains', 'lacks', 'is', 'isNot', 'begins', 'ends'];
}

/** A blank text is in every message. */
const filled = (label: string) => ({ label, placeholder: label, hideLabel: true, required: true, pattern: '.*\\S.*', maxLength: 500, autocomplete: 'off' });

export function ConditionFields({ value: condition, onValue }: Edited<Condition>) {
  const { field, relation, value, header } = condition;
  const chooseField = (field: Field) => onValue({ field, value, relation: relationsOf(field).includes(relation) ? relation : relationsOf(field)[0] });
  return (
    <>
      <Select name="field" label={t.field} hideLabel value={field} options={options(fields)} onValue={chooseField} />
      {field === 'header' && (
        <TextField name="header" {...filled(t.headerName)} pattern="[\x21-\x39\x3b-\x7e]+" value={header ?? ''} onValue={header => onValue({ ...condition, header })} />
      )}
      <Select<Relation> name="relation" label={t.relation} hideLabel value={relation} options={options(relations, relationsOf(field))}
        onValue={relation => onValue({ ...condition, relation })} />
      <TextField name="value" {...filled(t.value)} {...(field === 'size' && { type: 'number', min: 0, max: 2000, step: 'any' })}
        value={value} onValue={value => onValue({ ...condition, value })} />
    </>
  );
}

export const argumentOf = (verb: Verb) =>
  (({ move: 'folder', copy: 'folder', forward: 'address', redirect: 'address', reject: 'reason', read: null, star: null, discard: null }) as const)[verb];

/** The name that IMAP and Sieve have for a folder. */
export const pathOf = (mailbox?: Mailbox) => lineage(mailbox).map(m => (m.role === 'inbox' ? 'INBOX' : m.name)).join('/');

export function ActionFields({ value: action, onValue }: Edited<Action>) {
  const { verb, value } = action;
  const argument = argumentOf(verb);
  const mailbox = mailboxById(action.mailboxId);
  const chooseVerb = (verb: Verb) => onValue(argumentOf(verb) === argument ? { ...action, verb } : { verb, value: '' });
  return (
    <>
      <Select name="verb" label={t.action} hideLabel value={verb} options={options(verbs)} onValue={chooseVerb} />
      {argument === 'folder' && (
        <Select name="folder" label={t.folder} hideLabel value={mailbox?.id ?? ''} onValue={id => onValue({ verb, mailboxId: id, value: pathOf(mailboxById(id)) })}
          options={[['', t.newFolder], ...mailboxTree.value.map((m): [string, string] => [m.id, mailboxLabel(m)])]} />
      )}
      {argument && !mailbox && (
        <TextField name="argument" {...filled(argument === 'folder' ? t.folderName : t[argument])} inputMode={argument === 'address' ? 'email' : 'text'}
          value={value} onValue={value => onValue({ verb, value })} />
      )}
    </>
  );
}
