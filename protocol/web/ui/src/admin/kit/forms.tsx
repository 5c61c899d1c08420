// Forms in dialogs, and questions before what cannot be undone.
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ask, confirm, Dialog, Form, TextField, toast } from '../../kit';
import { change, type Method, read, type RequestOf } from './api';
import { terms } from './words';

/** For addresses and other names that neither a phone nor a browser may improve. */
export const verbatim = { autocapitalize: 'none', autocomplete: 'off', spellcheck: false } as const;

/** For the password of another system. Browsers neither save nor fill in a one-time code. */
export const secretInput = { type: 'password', autocomplete: 'one-time-code' } as const;

/** Ties a field to one value of a form: `<TextField label=… {...field('name')} />`. */
export type Binder<V> = <K extends keyof V & string>(name: K) => Bound<V[K]>;

/** The binder of any form that has these values among its own. TypeScript would not take a `Binder` of more values for one of fewer. */
export type PartBinder<V> = <K extends keyof V & string>(name: K) => Bound<V[K]>;

interface Bound<T> {
  name: string;
  value: T;
  onValue(value: T): void;
}

export function useFields<V extends object>(initial: V): [V, Binder<V>] {
  const [values, setValues] = useState(initial);
  return [values, name => ({ name, value: values[name], onValue: value => setValues(last => ({ ...last, [name]: value })) })];
}

interface Question<V, R> {
  title: string;
  /** The button's word; "Save" by default. */
  action?: string;
  wide?: boolean;
  initial: V;
  fields: (field: Binder<V>, values: V) => ComponentChildren;
  submit: (values: V) => Promise<R>;
}

/** Shows a form until `submit` has succeeded, and gives its result; undefined if it was cancelled. */
export const askForm = <V extends object, R>(question: Question<V, R>) => ask<R>(close => <FormDialog {...question} close={close} />);

function FormDialog<V extends object, R>({ title, action, wide, initial, fields, submit, close }: Question<V, R> & { close: (result?: R) => void }) {
  const [values, field] = useFields(initial);
  return (
    <Dialog title={title} wide={wide} onClose={close}>
      <Form action={action} onCancel={close} onSubmit={() => submit(values).then(close)}>{fields(field, values)}</Form>
    </Dialog>
  );
}

/** Says what a method will do, and calls it if the user confirms. */
export async function offer<M extends Method>(question: Parameters<typeof confirm>[0], method: M, request?: RequestOf<M>) {
  if (await confirm(question)) await change(method, request);
}

/** Asks, removes, and tells whether it did. */
export async function confirmRemoval(name: string, consequence: string, remove: () => Promise<unknown>): Promise<boolean> {
  if (!(await confirm({ title: terms.removeIt(name), text: consequence, action: terms.remove, danger: true }))) return false;
  await remove();
  toast(terms.removed);
  return true;
}

/** Like `confirmRemoval`, for what destroys mail: the name has to be typed. */
export const confirmByName = (name: string, consequence: string, remove: () => Promise<unknown>) => askForm({
  title: terms.removeIt(name),
  action: terms.remove,
  initial: { typed: '' },
  fields: field => <><p class="notice error">{consequence}</p><TextField label={terms.typeIt(name)} required {...verbatim} {...field('typed')} /></>,
  async submit({ typed }) {
    if (typed.trim().normalize().toLowerCase() !== name.toLowerCase()) throw new Error(terms.typeIt(name));
    await remove();
    toast(terms.removed);
    return true;
  },
});

/** Addresses or names, as they are typed or pasted: apart by lines, spaces, commas or semicolons. */
export const listOf = (text: string) => text.split(/[\s,;]+/).filter(Boolean);

/** Has the node read typed or pasted addresses. It refuses what it does not understand. */
export const addressesOf = async (text: string) => (text.trim() ? read('address.parse', { text }) : []);

/** `addressesOf` for a field that also takes domains or "anyone". The method that gets the entries checks them. */
export const entriesOf = async (text: string) => (text.trim() ? read('address.parse', { text, keep_words: true }) : []);

/** Writes addresses for `addressesOf`. Brackets keep an unusual one from being read as a comment. */
export const addressLines = (addresses: string[]) => addresses.map(one => (/^[#/']|\|/.test(one) ? `<${one}>` : one)).join('\n');

/** What is being typed, once the typing has paused. */
export function useSettled<T>(value: T): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), 250);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

/** The fields that differ. Sending only those leaves alone what another administrator has changed meanwhile. */
export const changed = <V extends object>(before: V, after: V) =>
  Object.fromEntries(Object.entries(after).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name as keyof V])));
