// The files of a message. Images, PDF files and attached messages have a preview; everything else is only ever downloaded.
import { useState } from 'preact/hooks';
import { DownloadAll } from '../attachments/DownloadAll';
import { DownloadLink, hasPreview, isImage, Viewer, type NamedPart } from '../attachments/Viewer';
import { size } from '../core/format';
import { call, downloadURL, JmapError } from '../core/jmap';
import type { BodyPart, Email } from '../core/types';
import { ask, Dialog, Icon, Pending, useLoad } from '../kit';
import { Body } from './Body';
import { Header } from './Header';
import { isPicture, partImage } from './images';
import { t } from './words';

const thumbnails = { most: 12, maxBytes: 2 << 20 };

/** Without the characters that turn the direction of writing, by which "gpj.exe" reads "exe.jpg". */
export const fileName = (part: BodyPart) =>
  part.name?.replace(/[\p{Cf}\p{Cc}]/gu, '') ||
  t.unnamed + ({ 'message/rfc822': '.eml', 'text/calendar': '.ics' }[part.type] ?? (/^message|^text.(plain|rfc822)/.test(part.type) ? '.txt' : ''));

/** All parts but the texts, and the pictures that stand in them. */
export function filesOf(email: Email): BodyPart[] {
  const texts = email.htmlBody.map(part => email.bodyValues[part.partId]?.value ?? '').map(text => text.replaceAll('%40', '@'));
  const inText = (part: BodyPart) => isPicture(part) && part.disposition !== 'attachment' && part.cid && texts.some(text => text.includes(`cid:${part.cid}`));
  const files = [...email.htmlBody.filter(part => !part.type.startsWith('text/')), ...email.attachments].filter(part => !inText(part));
  return [...new Map(files.map(part => [part.partId, part])).values()];
}

export function Attachments({ email }: { email: Email }) {
  const files = filesOf(email).map(part => ({ ...part, name: fileName(part) }));
  if (!files.length) return null;
  const previews = files.filter(hasPreview);
  const opener = (file: NamedPart) =>
    file.type === 'message/rfc822' ? () => showMessage(file)
    : hasPreview(file) ? () => ask(close => <Viewer files={previews} first={previews.indexOf(file)} close={() => close()} />)
    : undefined;
  return (
    <>
      <ul class="message-files" aria-label={t.attachments}>
        {files.map((file, i) => <File key={file.partId} file={file} early={i < thumbnails.most} open={opener(file)} />)}
      </ul>
      {files.length > 1 && <DownloadAll email={email} files={files} />}
    </>
  );
}

function File({ file, early, open }: { file: NamedPart; early: boolean; open?: () => unknown }) {
  const { blobId, name, type } = file;
  const thumbnail = useLoad(async () => early && isImage(file) && file.size <= thumbnails.maxBytes && partImage(file)).value;
  const [broken, setBroken] = useState(false);
  function onClick(event: Event) {
    if (!open) return;
    event.preventDefault();
    open();
  }
  return (
    <li>
      <a class="row" href={downloadURL(blobId, name, type)} download={name} title={name} onClick={onClick}>
        {thumbnail && !broken ? <img src={thumbnail} alt="" onError={() => setBroken(true)} />
          : <Icon name={isImage(file) ? 'image' : type === 'message/rfc822' ? 'mail' : 'file'} />}
        <span class="grow">
          <span class="clip">{name}</span>
          <small class="muted">{[/\.(\w{1,8})$/.exec(name)?.[1].toUpperCase(), size(file.size)].filter(Boolean).join(' · ')}</small>
        </span>
      </a>
    </li>
  );
}

const showMessage = (file: NamedPart) =>
  ask(close => <Dialog title={file.name} wide onClose={close}><AttachedMessage part={file} /><DownloadLink file={file} /></Dialog>);

function AttachedMessage({ part: { blobId } }: { part: BodyPart }) {
  const loaded = useLoad(async () => {
    const { parsed } = await call<{ parsed: Record<string, Email> | null }>('Email/parse', { blobIds: [blobId], fetchHTMLBodyValues: true });
    if (!parsed?.[blobId]) throw new JmapError({ type: 'notParsable' });
    return parsed[blobId];
  });
  const email = loaded.value;
  if (!email) return <Pending of={loaded} />;
  return <><h3>{email.subject}</h3><Header email={email} /><Body email={email} /><Attachments email={email} /></>;
}
