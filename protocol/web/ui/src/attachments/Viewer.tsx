// The dialog that previews the images and PDF files of a message, one after the other.
import './attachments.css';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { downloadURL } from '../core/jmap';
import type { BodyPart } from '../core/types';
import { Dialog, Icon, IconButton, Pending, useLoad } from '../kit';
import { isPicture, partImage } from '../reader/images';
import { t as readerWords } from '../reader/words';
import { Pdf } from './Pdf';
import { t } from './words';

export type NamedPart = BodyPart & { name: string };

// Scanners and some mail clients send every file as application/octet-stream, so the name counts
// too. Neither is trusted: an image is only decoded by <img>, and a PDF file only by the sandbox.
export const isImage = (file: NamedPart) => isPicture(file) || /\.(png|jpe?g|jfif|gif|webp|avif|bmp)$/i.test(file.name);
const isPdf = ({ type, name }: NamedPart) => /^application\/(x-)?pdf$/.test(type) || /\.pdf$/i.test(name);
export const hasPreview = (file: NamedPart) => isImage(file) || isPdf(file);

export const DownloadLink = ({ file }: { file: NamedPart }) => (
  <a class="button" href={downloadURL(file.blobId, file.name, file.type)} download={file.name}>
    <Icon name="download" />
    {readerWords.download}
  </a>
);

export function Viewer({ files, first, close }: { files: NamedPart[]; first: number; close: () => void }) {
  const [index, setIndex] = useState(first);
  const stage = useRef<HTMLDivElement>(null);
  const step = (by: number) => setIndex(at => (at + by + files.length) % files.length);
  useLayoutEffect(() => {
    stage.current?.closest('dialog')?.addEventListener('keydown', ({ key, target }) => {
      const by = { ArrowLeft: -1, ArrowRight: 1 }[key];
      if (by && !(target instanceof HTMLInputElement)) step(by);
    });
  }, []);
  const file = files[index];
  return (
    <Dialog title={file.name} wide onClose={close}>
      <div ref={stage} class="preview-stage">
        {isImage(file) ? <Picture key={index} file={file} /> : <Pdf key={index} file={file} close={close} />}
      </div>
      <div class="row">
        <DownloadLink file={file} />
        <span class="grow" />
        {files.length > 1 && (
          <>
            <IconButton icon={{ path: 'm14 7-5 5 5 5' }} label={t.previous} onClick={() => step(-1)} />
            <span class="muted" role="status">
              {t.position(index + 1, files.length)}
            </span>
            <IconButton icon="right" label={t.next} onClick={() => step(1)} />
          </>
        )}
      </div>
    </Dialog>
  );
}

function Picture({ file }: { file: NamedPart }) {
  const image = useLoad(() => partImage(file));
  const [broken, setBroken] = useState(false);
  if (broken)
    return (
      <p class="empty" role="alert">
        {t.noPreview}
      </p>
    );
  return image.value ? (
    <img class="message-picture" src={image.value} alt={file.name} onError={() => setBroken(true)} />
  ) : (
    <Pending of={image} />
  );
}
