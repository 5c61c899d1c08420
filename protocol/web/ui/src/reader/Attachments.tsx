// The files of a message. Pictures and attached messages can be looked at; everything else is only ever downloaded.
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
  const files = filesOf(email);
  if (!files.length) return null;
  return <ul class="message-files" aria-label={t.attachments}>{files.map((part, i) => <File key={part.partId} part={part} early={i < thumbnails.most} />)}</ul>;
}

function File({ part, early }: { part: BodyPart; early: boolean }) {
  const name = fileName(part);
  const url = downloadURL(part.blobId, name, part.type);
  const thumbnail = useLoad(async () => early && isPicture(part) && part.size <= thumbnails.maxBytes && partImage(part)).value;
  const Preview = isPicture(part) ? Picture : part.type === 'message/rfc822' && AttachedMessage;
  function preview(event: Event) {
    if (!Preview) return;
    event.preventDefault();
    ask(close => (
      <Dialog title={name} wide onClose={close}>
        <Preview part={part} />
        <a class="button" href={url} download={name}><Icon name="download" />{t.download}</a>
      </Dialog>
    ));
  }
  return (
    <li>
      <a class="row" href={url} download={name} title={name} onClick={preview}>
        {thumbnail ? <img src={thumbnail} alt="" /> : <Icon name={isPicture(part) ? 'image' : Preview ? 'mail' : 'file'} />}
        <span class="grow">
          <span class="clip">{name}</span>
          <small class="muted">{[/\.(\w{1,8})$/.exec(name)?.[1].toUpperCase(), size(part.size)].filter(Boolean).join(' · ')}</small>
        </span>
      </a>
    </li>
  );
}

function Picture({ part }: { part: BodyPart }) {
  const image = useLoad(() => partImage(part));
  return image.value ? <img class="message-picture" src={image.value} alt={fileName(part)} /> : <Pending of={image} />;
}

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
