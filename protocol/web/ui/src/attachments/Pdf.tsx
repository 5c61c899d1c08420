// Shows a PDF file. The page never parses it: the bytes go to a sandboxed frame (pdf/viewer.js).
import { useEffect, useRef, useState } from 'preact/hooks';
import { download } from '../core/jmap';
import { Form, IconButton, Pending, TextField, useLoad } from '../kit';
import { t } from './words';

const zooms = [0.5, 0.75, 1, 1.5, 2, 3];
/** The viewer has so long to show the first page. */
const patienceMs = 60_000;

interface Props {
  file: { blobId: string; name: string };
  close: () => void;
}

export function Pdf({ file, close }: Props) {
  const content = useLoad(() => download(file.blobId));
  return content.value ? <Frame name={file.name} content={content.value} close={close} /> : <Pending of={content} />;
}

function Frame({ name, content, close }: { name: string; content: Blob; close: () => void }) {
  const frame = useRef<HTMLIFrameElement>(null);
  const [state, setState] = useState('loading');
  const [zoom, setZoom] = useState(zooms.indexOf(1));
  const [password, setPassword] = useState('');
  // The frame has no origin that could be named.
  const post = (message: object) => frame.current?.contentWindow?.postMessage(message, '*');

  useEffect(() => {
    // A hostile file may control the frame, so a message can only choose a text or close the dialog.
    function onMessage({ source, data }: MessageEvent) {
      if (source !== frame.current?.contentWindow) return;
      if (data?.key === 'Escape') close();
      else if (typeof data?.state === 'string') setState(before => (before === 'failed' ? before : data.state));
    }
    addEventListener('message', onMessage);
    return () => removeEventListener('message', onMessage);
  }, []);
  useEffect(() => {
    const timer = state === 'loading' ? setTimeout(() => setState('failed'), patienceMs) : undefined;
    return () => clearTimeout(timer);
  }, [state]);

  const zoomBy = (step: number) => ({
    disabled: !zooms[zoom + step],
    onClick() {
      setZoom(zoom + step);
      post({ zoom: zooms[zoom + step] });
    },
  });
  // A second load means that the frame has left the viewer, and may be showing anything.
  const loads = useRef(0);
  async function onLoad() {
    if (++loads.current > 1) setState('failed');
    else post({ bytes: await content.arrayBuffer() });
  }
  function unlock() {
    setState('loading');
    post({ password });
  }

  if (state === 'failed')
    return (
      <p class="empty" role="alert">
        {t.noPreview}
      </p>
    );
  const locked = state === 'password' || state === 'wrongPassword';
  return (
    <div class="pdf-preview" data-state={state}>
      <iframe ref={frame} src="/pdf.html" sandbox="allow-scripts" title={name} onLoad={onLoad} />
      {state === 'loading' && <Pending />}
      {locked && (
        <Form action={t.open} onSubmit={unlock}>
          <TextField
            type="password"
            label={t.password}
            autocomplete="off"
            required
            error={state === 'wrongPassword' ? t.wrongPassword : undefined}
            value={password}
            onValue={setPassword}
          />
        </Form>
      )}
      {state === 'shortened' && <small class="notice">{t.shortened}</small>}
      {!locked && state !== 'loading' && (
        <div class="row pdf-zoom">
          <IconButton icon={{ path: 'M5 12h14' }} label={t.zoomOut} {...zoomBy(-1)} />
          <IconButton icon="plus" label={t.zoomIn} {...zoomBy(1)} />
        </div>
      )}
    </div>
  );
}
