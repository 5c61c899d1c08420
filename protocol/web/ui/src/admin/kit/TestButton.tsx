import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { common } from '../../core/words';
import { Button, explain } from '../../kit';

interface Props {
  label: string;
  /** The form's values. The result is shown only while they stay the same. */
  values: object;
  /** Returns what to say if the test succeeds. */
  run: () => Promise<ComponentChildren>;
}

/** In a long dialog, the result would appear below the visible part. */
const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'nearest' });

/** Tries the values of the form around it without saving them. */
export function TestButton({ label, values, run }: Props) {
  const [result, setResult] = useState<{ values: object; busy?: boolean; text?: ComponentChildren; error?: string }>();
  function start({ currentTarget }: MouseEvent) {
    if (result?.busy || !(currentTarget as HTMLButtonElement).form?.reportValidity()) return;
    setResult({ values, busy: true });
    run().then(
      text => setResult({ values, text }),
      error => setResult({ values, error: explain(error) }),
    );
  }
  const shown = result?.values === values ? result : undefined;
  return (
    <>
      <Button aria-disabled={result?.busy} onClick={start}>
        {result?.busy ? common.loading : label}
      </Button>
      {shown?.text && (
        <p ref={reveal} class="notice" role="status">
          {shown.text}
        </p>
      )}
      {shown?.error && (
        <p ref={reveal} class="notice error" role="alert">
          {shown.error}
        </p>
      )}
    </>
  );
}
