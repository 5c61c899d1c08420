// Data that a component has to wait for.
import { useEffect, useState } from 'preact/hooks';
import { onChange } from '../core/push';
import { common } from '../core/words';
import { Button } from './Button';
import { explain } from './toast';

export interface Loaded<T> {
  value?: T;
  error?: unknown;
  reload: () => void;
}

/** Loads at first, when `inputs` change, and when the server tells of a change to the JMAP type `type`. The last value stays meanwhile. */
export function useLoad<T>(load: () => Promise<T>, inputs: unknown[] = [], type?: string): Loaded<T> {
  const [outcome, setOutcome] = useState<{ value?: T; error?: unknown }>({});
  const [turn, setTurn] = useState(0);
  const reload = () => setTurn(n => n + 1);
  useEffect(() => {
    let wanted = true;
    load().then(value => wanted && setOutcome({ value }), error => wanted && setOutcome(last => ({ ...last, error })));
    return () => void (wanted = false);
  }, [turn, ...inputs]);
  useEffect(() => (type ? onChange(type, reload) : undefined), [type]);
  return { ...outcome, reload };
}

/** What stands in the place of a value that has not come: `if (!things.value) return <Pending of={things} />`. */
export function Pending({ of }: { of?: Loaded<unknown> }) {
  if (!of?.error) return <p class="empty pending" aria-busy="true">{common.loading}</p>;
  return <div class="empty" role="alert">{explain(of.error)}<Button onClick={of.reload}>{common.retry}</Button></div>;
}
