// The inline reply. The reader only reserves room for it, and the composer moves there. So it is the same
// editor as in the window, and popping out keeps the caret and the undo history.
import { signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { phone } from '../core/preferences';
import { front, inline } from './desk';

/** The position of the reserved room, in pixels. It is undefined while the composer is a window. */
export const inlinePlace = signal<{ right: number; bottom: number; width: number; height: number }>();

export const InlineSlot = () => (inline.value && inline.value.draft === front.value && !phone.value ? <Slot /> : null);

function Slot() {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const slot = ref.current as HTMLElement;
    const measure = () => {
      const { right, bottom, width, height } = slot.getBoundingClientRect();
      inlinePlace.value = { right: innerWidth - right, bottom: innerHeight - bottom, width, height };
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(slot.parentElement as HTMLElement);
    return () => {
      observer.disconnect();
      inlinePlace.value = undefined;
    };
  }, []);
  return <div ref={ref} class="inline-slot" />;
}
