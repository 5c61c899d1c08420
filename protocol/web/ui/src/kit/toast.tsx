// Short news at the page's edge, which screen readers say too.
import { signal } from '@preact/signals';
import { createPortal, type ComponentChildren } from 'preact';
import { JmapError } from '../core/jmap';
import { common, words } from '../core/words';
import { Button, IconButton } from './Button';
import { modals } from './Dialog';

const causes = words('errors', {
  bodyUnavailable: 'Message content is temporarily unavailable. Try again later.',
  forbidden: 'You do not have permission to do this.',
  forwardingLimit: 'You have reached today’s limit for adding forwarding addresses. Try again tomorrow.',
  notFound: 'This item no longer exists.',
  overQuota: 'Your storage is full. Delete items that you no longer need.',
  rateLimit: 'Too many requests. Try again later.',
  tooLarge: 'The size limit was exceeded.',
  upgradeUnfinished: 'This feature is not available until your administrator finishes the server upgrade.',
  other: 'Something went wrong.',
});

interface Options {
  action?: { label: string; run: () => unknown };
  /** Exactly how long it stays; 0 for until it is closed. By default 8, and then for as long as the pointer or the focus is on it. */
  seconds?: number;
  error?: boolean;
}

const shown = signal<(Options & { text: ComponentChildren; close: () => void; modal?: HTMLDialogElement })[]>([]);
const spoken = signal<{ text: string; modal?: HTMLDialogElement }>({ text: '' });

/** Returns what closes it. */
export function toast(text: ComponentChildren, options: Options = {}): () => void {
  const close = () => void (shown.value = shown.peek().filter(other => other.close !== close));
  const closeUnlessUsed = (): unknown => (document.querySelector('.toasts:is(:hover, :focus-within)') ? setTimeout(closeUnlessUsed, 2000) : close());
  shown.value = [...shown.peek().filter(other => other.action || other.text !== text).slice(-4), { ...options, text, close, modal: modals.peek().at(-1) }];
  if (options.seconds === undefined) setTimeout(closeUnlessUsed, 8000);
  if (options.seconds) setTimeout(close, options.seconds * 1000);
  return close;
}

/** An error in the user's words. Any but a JmapError is taken to be in them already. */
export function explain(error: unknown): string {
  if (!(error instanceof JmapError)) return error instanceof Error ? error.message : causes.other;
  const cause = causes[error.type as keyof typeof causes];
  if (error.type === 'forwardingLimit') return cause; // the description would repeat it in English
  return cause && !error.problem.description ? cause : `${cause ?? causes.other} (${error.message})`;
}

/** Tells the user of an error: `work().catch(fail)`. */
export function fail(error: unknown) {
  if ((error as Error)?.name !== 'AbortError') toast(explain(error), { error: true });
}

/** Says something to screen readers only. */
export const announce = (text: string) => void (spoken.value = { text, modal: modals.peek().at(-1) });

/** Beneath a modal dialog nothing can be pressed or heard, so what is told while one is open is told inside it. */
export const Toasts = () => (
  <>
    <Stack />
    {modals.value.map(modal => createPortal(<Stack key={modal} modal={modal} />, modal))}
  </>
);

const stillOpen = (modal?: HTMLDialogElement) => modals.value.find(open => open === modal);

const Stack = ({ modal }: { modal?: HTMLDialogElement }) => (
  <div class="toasts" role="status" aria-atomic="false">
    {shown.value.filter(one => stillOpen(one.modal) === modal).map(({ text, action, error, close }) => (
      <div key={close} class={error ? 'toast row error' : 'toast row'}>
        <span class="grow">{text}</span>
        {action && <Button kind="quiet" onClick={() => { close(); action.run(); }}>{action.label}</Button>}
        <IconButton icon="close" label={common.close} onClick={close} />
      </div>
    ))}
    <span key={spoken.value} class="sr-only">{spoken.value.modal === modal && spoken.value.text}</span>
  </div>
);
