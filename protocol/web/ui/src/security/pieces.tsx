// What the sections have in common.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { common } from '../core/words';
import { ask, Button, confirm, Dialog, fail, Form, TextField, toast } from '../kit';
import { selfService } from './withPassword';
import { t } from './words';

/** A row of a list, with a button if there is an `action`. */
export const Item = (props: { name: string; detail: string; badge?: string; action?: string; onClick?: (event: Event) => void }) => (
  <li class="security-item">
    <div class="grow">
      <strong>{props.name}</strong> {props.badge && <span class="badge">{props.badge}</span>}
      <p class="muted">{props.detail}</p>
    </div>
    {props.action && <Button aria-label={`${props.action}: ${props.name}`} onClick={props.onClick}>{props.action}</Button>}
  </li>
);

export async function remove(type: string, { id, label }: { id: string; label: string }, text = t.stopsWorking) {
  if (!(await confirm({ title: t.removeIt(label), text, action: t.remove, danger: true }))) return;
  await selfService(`${type}/remove`, { id });
  toast(t.removed);
}

/** Asks for the name of something new, and stays open until `make` has made it. */
export function LabelDialog<T>(props: { title: string; make: (label: string) => Promise<T>; close: (made?: T) => void; children?: ComponentChildren }) {
  const [label, setLabel] = useState('');
  return (
    <Dialog title={props.title} onClose={props.close}>
      <Form action={common.add} onCancel={props.close} onSubmit={() => props.make(label.trim()).then(props.close)}>
        {props.children}
        <TextField label={t.label} hint={t.labelHint} name="label" autocomplete="off" required maxLength={60} value={label} onValue={setLabel} />
      </Form>
    </Dialog>
  );
}

/** Shows a secret that the server does not keep. With a `fileName` it can be saved. */
export const showOnce = (title: string, text: string, secret: string, fileName?: string) => ask(close => (
  <Dialog title={title} onClose={close}>
    <p>{text} <strong>{t.shownOnce}</strong></p>
    <Secret text={secret} />
    <div class="row wrap end">
      {fileName && <a class="button" download={fileName} href={`data:text/plain,${encodeURIComponent(secret)}`}>{t.download}</a>}
      <CopyButton text={secret} />
      <Button kind="primary" onClick={() => close()}>{t.done}</Button>
    </div>
  </Dialog>
));

export const Secret = ({ text }: { text: string }) => <pre class="notice security-secret" translate={false}>{text}</pre>;

function CopyButton({ text }: { text: string }) {
  const [copied, setCopied] = useState(false);
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(true), fail);
  return <Button autofocus aria-live="polite" onClick={copy}>{copied ? t.copied : t.copy}</Button>;
}
