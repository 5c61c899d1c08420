import { useEffect, useRef } from 'preact/hooks';
import { route } from '../../core/router';

/** Returns the ref for a part of a screen that #/SCREEN/ID scrolls to and focuses. */
export function useLinkTarget<E extends HTMLElement>(id?: string) {
  const ref = useRef<E>(null);
  const current = route.value;
  useEffect(() => {
    if (!id || current[1] !== id) return;
    ref.current?.scrollIntoView({ block: 'center' });
    ref.current?.querySelector<HTMLElement>('input, select, textarea, button')?.focus({ preventScroll: true });
  }, [current, id]);
  return ref;
}
