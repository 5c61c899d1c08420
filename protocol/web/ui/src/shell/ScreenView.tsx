import { signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { siteName } from '../core/brand';
import type { Screen } from '../core/parts';

/** The number of unread messages, which every screen of webmail shows in the tab's title. */
export const titleCount = signal(0);

export function useTitle(name: string) {
  const title = titleCount.value ? `(${titleCount.value}) ${name}` : name;
  const whole = `${title} – ${siteName()}`;
  useEffect(() => void (document.title = whole), [whole]);
}

/** Moves the focus, unless the user is typing or has a menu open: the rest of their word would be taken for shortcuts, and the menu would close. */
export function offerFocus(element: HTMLElement | null) {
  if (!document.activeElement?.matches('input:not([type=checkbox]), textarea, [contenteditable], option, .menu *, .composer, .composer *')) element?.focus({ preventScroll: true });
}

/** The ref for a heading that takes the focus when it appears, so that a screen reader says where the user has come to. */
export function useArrival() {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => offerFocus(heading.current), []);
  return heading;
}

export function ScreenView({ screen }: { screen: Screen }) {
  useTitle(screen.title());
  return (
    <div class="screen">
      <h1 ref={useArrival()} tabIndex={-1}>{screen.title()}</h1>
      <div class="stack"><screen.View /></div>
    </div>
  );
}
