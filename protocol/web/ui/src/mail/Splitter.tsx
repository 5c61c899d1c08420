// The handle between the list and the reading pane, after the window splitter pattern of WAI-ARIA.
import type { TargetedPointerEvent } from 'preact';
import { useRef } from 'preact/hooks';
import { defaultListShare, listShare, panePosition } from './layout';
import { t } from './layoutWords';

const minShare = 20;
const maxShare = 75;
const keyStep = 2;

export function Splitter() {
  const below = panePosition.value === 'below';
  const share = below ? listShare.below : listShare.right;
  const resize = (percent: number) => {
    share.value = Math.round(Math.max(minShare, Math.min(maxShare, percent)) * 10) / 10;
  };
  /** How far from the list's edge the handle was grabbed, in pixels. */
  const grip = useRef(0);

  function onPointerDown({ currentTarget, pointerId, clientX, clientY }: TargetedPointerEvent<HTMLElement>) {
    const pane = (currentTarget.parentElement as HTMLElement).getBoundingClientRect();
    grip.current = below ? clientY - pane.top : clientX - pane.left;
    // Otherwise the frame of a message would take the pointer when it passes over it.
    currentTarget.setPointerCapture(pointerId);
  }

  function onPointerMove({ currentTarget, pointerId, clientX, clientY }: TargetedPointerEvent<HTMLElement>) {
    if (!currentTarget.hasPointerCapture(pointerId)) return;
    const { top, left, width, height } = (currentTarget.closest('.mail') as HTMLElement).getBoundingClientRect();
    resize(100 * (below ? (clientY - grip.current - top) / height : (clientX - grip.current - left) / width));
  }

  function onKeyDown(event: KeyboardEvent) {
    const [less, more] = below ? ['ArrowUp', 'ArrowDown'] : ['ArrowLeft', 'ArrowRight'];
    const wanted = {
      [less]: share.value - keyStep,
      [more]: share.value + keyStep,
      Home: minShare,
      End: maxShare,
      Enter: defaultListShare,
    }[event.key];
    if (wanted === undefined) return;
    event.preventDefault();
    resize(wanted);
  }

  return (
    // biome-ignore lint/a11y/useSemanticElements: an hr element cannot draw the handle.
    <div
      class="splitter"
      role="separator"
      tabIndex={0}
      aria-label={t.resize}
      title={t.resize}
      aria-orientation={below ? 'horizontal' : 'vertical'}
      aria-valuenow={Math.round(share.value)}
      aria-valuemin={minShare}
      aria-valuemax={maxShare}
      onDblClick={() => resize(defaultListShare)}
      // Otherwise the browser starts to drag the row that moves under the point where the button went down.
      onMouseDown={event => event.preventDefault()}
      {...{ onPointerDown, onPointerMove, onKeyDown }}
    />
  );
}
