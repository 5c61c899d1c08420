// Small things that many screens show.
import '../../security/security.css';
import type { ComponentChildren, ComponentProps } from 'preact';
import { useState } from 'preact/hooks';
import { longDate, size } from '../../core/format';
import { Button, explain, fail, IconButton, Pending, toast, type Loaded } from '../../kit';
import { terms } from './words';

export { showOnce } from '../../security/pieces';

/** Shows a value once it has come. If reading it again fails, that is said above the old one. */
export function Show<T>({ of, children }: { of: Loaded<T>; children: (value: T) => ComponentChildren }) {
  if (!of.value) return <Pending of={of} />;
  return <>{!!of.error && <p class="notice error" role="alert">{explain(of.error)}</p>}{children(of.value)}</>;
}

export type Tone = 'good' | 'warning' | 'bad';

export const Badge = ({ tone, children }: { tone?: Tone; children: ComponentChildren }) => <span class={`badge ${tone ?? ''}`}>{children}</span>;

/** Names and values. What has no value is left out. */
export const Facts = ({ of }: { of: [name: string, value: ComponentChildren][] }) => (
  <dl class="facts">{of.map(([name, value]) => (value || value === 0) && <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
);

/** Used and available bytes, with a meter. */
export const Usage = ({ used, limit }: { used: number; limit: number }) => (
  <><meter aria-hidden="true" value={used / limit} low={0.8} high={0.95} optimum={0} />{size(used)} / {size(limit)}</>
);

export const Copyable = ({ text }: { text: string }) => (
  <span class="row copyable">
    <code translate={false}>{text}</code>
    <IconButton icon={{ path: 'M9 9h11v11H9zM5 15H4V4h11v1' }} label={`${terms.copy}: ${text.slice(0, 60)}`} onClick={() => copy(text)} />
  </span>
);

export const copy = (text: string) => navigator.clipboard.writeText(text).then(() => toast(terms.copied), fail);

/** A button that does not run twice at once, and shows what `run` throws. */
export function ActionButton({ run, ...rest }: ComponentProps<typeof Button> & { run: () => Promise<unknown> }) {
  const [busy, setBusy] = useState(false);
  function start() {
    setBusy(true);
    run().catch(fail).finally(() => setBusy(false));
  }
  return <Button {...rest} aria-disabled={busy} onClick={() => busy || start()} />;
}

/** A time of the API, or "" for Go's zero time. */
export const when = (time?: string) => (!time || time.startsWith('0001') ? '' : longDate(time));

export const AddButton = (props: { run: () => Promise<unknown>; children: string }) => <ActionButton kind="primary" icon="plus" {...props} />;

/** A value, and below it in grey what else there is to say. */
export const Noted = ({ note, children }: { note?: ComponentChildren; children: ComponentChildren }) => <>{children}{note && <p class="muted">{note}</p>}</>;
