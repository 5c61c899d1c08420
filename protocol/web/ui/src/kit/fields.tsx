// Forms. Hand back to a field exactly the text that it gave: Vietnamese keyboards correct what they typed, and miss if it has changed meanwhile.
import type { ComponentChildren, LooseInputHTMLAttributes, InputHTMLAttributes, TextareaHTMLAttributes } from 'preact';
import { useId, useState } from 'preact/hooks';
import { common } from '../core/words';
import { Button } from './Button';
import { explain } from './toast';

interface Labelled {
  label: string;
  /** The label is for screen readers only. */
  hideLabel?: boolean;
  hint?: string;
  error?: string;
}

interface Valued<T> extends Labelled {
  value: T;
  onValue: (value: T) => void;
}

function Field({ label, hideLabel, hint, error, control }: Labelled & { control: (attributes: object) => ComponentChildren }) {
  const id = useId();
  const note = error || hint;
  return (
    <div class="field">
      <label for={id} class={hideLabel ? 'sr-only' : ''}>{label}</label>
      {control({ id, class: 'input', 'aria-invalid': !!error, 'aria-describedby': note ? `${id}-note` : undefined })}
      {note && <small id={`${id}-note`} class={error ? 'field-error' : 'muted'} role={error ? 'alert' : undefined}>{note}</small>}
    </div>
  );
}

export function TextField({ label, hideLabel, hint, error, onValue, ...rest }: Valued<string> & LooseInputHTMLAttributes<HTMLInputElement>) {
  const control = (attributes: object) => <input {...attributes} {...(rest as InputHTMLAttributes)} onInput={event => onValue(event.currentTarget.value)} />;
  return <Field {...{ label, hideLabel, hint, error, control }} />;
}

export function TextArea({ label, hideLabel, hint, error, onValue, ...rest }: Valued<string> & TextareaHTMLAttributes<HTMLTextAreaElement>) {
  const control = (attributes: object) => <textarea rows={6} {...attributes} {...rest} onInput={event => onValue(event.currentTarget.value)} />;
  return <Field {...{ label, hideLabel, hint, error, control }} />;
}

export function Select<T extends string>({ value, onValue, options, name, ...labelled }: Valued<T> & { name?: string; options: [value: T, text: string][] }) {
  const control = (attributes: object) => (
    <select {...attributes} name={name} value={value} onChange={event => onValue(event.currentTarget.value as T)}>
      {options.map(([option, text]) => <option key={option} value={option}>{text}</option>)}
    </select>
  );
  return <Field {...labelled} control={control} />;
}

export const Checkbox = ({ label, hideLabel, hint, value, onValue, name }: Valued<boolean> & { name?: string }) => (
  <label class="checkbox">
    <input type="checkbox" name={name} checked={value} onChange={event => onValue(event.currentTarget.checked)} />
    <span class={hideLabel ? 'sr-only' : ''}>{label}{hint && <small class="muted">{hint}</small>}</span>
  </label>
);

export function RadioGroup<T extends string>({ label, value, onValue, options }: Pick<Valued<T>, 'label' | 'value' | 'onValue'> & { options: [value: T, text: string][] }) {
  const name = useId();
  return (
    <fieldset>
      <legend>{label}</legend>
      {options.map(([option, text]) => (
        <label key={option} class="checkbox">
          <input type="radio" name={name} value={option} checked={option === value} onChange={() => onValue(option)} />{text}
        </label>
      ))}
    </fieldset>
  );
}

export const Section = ({ title, hint, children }: { title: string; hint?: string; children?: ComponentChildren }) => (
  <section class="section stack">
    <div><h2>{title}</h2>{hint && <p class="muted">{hint}</p>}</div>
    {children}
  </section>
);

/** A form with its buttons. It is not sent again while `onSubmit` works, and shows what that throws. */
export function Form(props: { onSubmit: () => unknown; action?: string; onCancel?: () => void; children?: ComponentChildren }) {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState('');
  async function submit(event: Event) {
    event.preventDefault();
    event.stopPropagation();
    if (busy) return;
    setBusy(true);
    setError('');
    try {
      await props.onSubmit();
    } catch (thrown) {
      setError(explain(thrown));
    }
    setBusy(false);
  }
  return (
    <form class="stack" onSubmit={submit} aria-busy={busy}>
      {props.children}
      {error && <p class="notice error" role="alert">{error}</p>}
      <div class={props.onCancel ? 'row end' : 'row'}>
        {props.onCancel && <Button onClick={() => props.onCancel!()}>{common.cancel}</Button>}
        <Button type="submit" kind="primary" aria-disabled={busy}>{props.action ?? common.save}</Button>
      </div>
    </form>
  );
}
