import { useLayoutEffect } from 'preact/hooks';

/** For a screen with a list. A row that moves loses the focus, and gets it back; from a row that is gone it passes to the screen's heading. */
export function useKeptFocus() {
  const before = document.activeElement as HTMLElement | null;
  useLayoutEffect(() => {
    if (!before || before === document.body || document.activeElement !== document.body) return;
    (before.isConnected ? before : document.querySelector<HTMLElement>('.screen h1'))?.focus({ preventScroll: !before.isConnected });
  });
}
