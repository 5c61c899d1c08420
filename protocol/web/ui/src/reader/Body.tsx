// A message's text, in a frame that can run no script and load nothing.
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { nameOf } from '../core/format';
import { compose } from '../core/parts';
import { dark } from '../core/preferences';
import type { Email } from '../core/types';
import { common } from '../core/words';
import { Button, Icon } from '../kit';
import { onShortcut } from '../shortcuts/shortcuts';
import { darken } from './dark';
import { documentOf } from './document';
import { fitWidth } from './fit';
import { hasRemoteImages, showImages } from './images';
import { emptyDocument } from './sanitize';
import { t } from './words';

/** Never allow-scripts: together with allow-same-origin it would hand the account to the mail. */
const sandbox = 'allow-same-origin allow-popups allow-popups-to-escape-sandbox';

const maxHeight = 200_000;

export function Body({ email, foldQuote, ownColours }: { email: Email; foldQuote?: boolean; ownColours?: boolean }) {
  const frame = useRef<HTMLIFrameElement>(null);
  const root = useMemo(() => documentOf(email, foldQuote), []);
  const [loads, setLoads] = useState(0);
  const [remote, setRemote] = useState<'blocked' | 'loading' | 'failed' | 'shown'>(() => (hasRemoteImages(root) ? 'blocked' : 'shown'));
  const [ownImages, setOwnImages] = useState<boolean>();
  const inDark = dark.value && !ownColours;

  useLayoutEffect(() => void showImages(root, email, false).then(setOwnImages), []);
  useLayoutEffect(() => (loads ? install(frame.current!, root) : undefined), [loads]);
  useLayoutEffect(() => (loads && inDark ? darken(root) : root.removeAttribute('data-dark')), [loads, inDark, remote, ownImages]);

  async function showRemote() {
    setRemote('loading');
    frame.current!.focus({ preventScroll: true });
    setRemote((await showImages(root, email, true)) ? 'shown' : 'failed');
  }

  return (
    <>
      {(remote === 'blocked' || remote === 'failed') && (
        <p class="notice row message-images">
          <Icon name="image" />
          <span class="grow">{remote === 'blocked' ? t.blocked : t.imagesFailed}</span>
          <Button kind="quiet" onClick={showRemote}>{remote === 'blocked' ? t.showImages : common.retry}</Button>
        </p>
      )}
      <div class={dark.value && ownColours ? 'message-body on-white' : 'message-body'}>
        <iframe ref={frame} sandbox={sandbox} srcdoc={emptyDocument} title={t.body(nameOf(email.from?.[0]))} onLoad={() => setLoads(n => n + 1)} />
      </div>
    </>
  );
}

/** Puts the mail into the frame, and keeps the frame as high as the mail. Returns what ends that. */
function install(frame: HTMLIFrameElement, root: HTMLElement) {
  const inner = frame.contentDocument;
  if (!inner) return undefined;
  inner.addEventListener('keydown', onShortcut);
  inner.addEventListener('click', writeToLink);
  inner.documentElement.replaceWith(root);

  let width = 0;
  let fittedWidth = 0;
  function fit() {
    // The message can become wider later, when an image loads or a quote is unfolded.
    if (width !== frame.clientWidth || root.scrollWidth > fittedWidth) {
      fitWidth(root, (width = frame.clientWidth));
      fittedWidth = root.scrollWidth;
    }
    const scrollBar = root.scrollWidth > width ? 18 : 0;
    frame.style.height = `${Math.min(maxHeight, root.offsetHeight + 1 + scrollBar)}px`;
  }
  fit();
  const observer = new ResizeObserver(() => requestAnimationFrame(fit));
  observer.observe(root);
  observer.observe(frame);
  return () => observer.disconnect();
}

function writeToLink(event: MouseEvent) {
  const link = (event.target as Element).closest('a');
  if (link?.protocol !== 'mailto:') return;
  event.preventDefault();
  compose({ mode: 'new', mailto: link.href });
}
