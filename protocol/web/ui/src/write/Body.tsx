// The text of a draft, as HTML or plain.
import { confirm } from '../kit';
import { imageTypes } from './clean';
import { cidOf, filesInUse } from './content';
import type { Draft } from './draft';
import { Editor } from './Editor';
import { htmlToText, inert, textToHTML } from './text';
import { t } from './words';

export function Body({ draft }: { draft: Draft }) {
  const { plain, body, identityId } = draft.content.value;
  if (plain) return <textarea class="composer-plain" aria-label={t.body} value={body} onInput={event => draft.change({ body: event.currentTarget.value })} />;

  function addImage(image: Blob) {
    const cid = draft.files.add(image, imageTypes.includes(image.type))?.cid;
    return cid && `cid:${cid}`;
  }

  // Many mail programs do not show an image that is written into the HTML, so it becomes a part of the message.
  function onEnter(fragment: DocumentFragment) {
    for (const image of fragment.querySelectorAll<HTMLImageElement>('img[src]')) {
      const blob = decodeDataURL(image.src);
      const source = blob && addImage(blob);
      image.removeAttribute('src');
      if (source) image.dataset.source = source;
      else image.remove();
    }
  }

  // Another identity brings another signature, and so another editor.
  return (
    <Editor key={identityId} label={t.body} html={body} onHTML={(html, byUser) => (byUser ? draft.change({ body: html }) : draft.amend({ body: html }))}
      addImage={async file => addImage(file)} onEnter={onEnter} imageURL={image => draft.files.imageURL(cidOf(image))} />
  );
}

function decodeDataURL(url: string): Blob | undefined {
  const [type, base64] = url.slice('data:'.length).split(';base64,');
  try {
    return new Blob([Uint8Array.from(atob(base64), letter => letter.charCodeAt(0))], { type });
  } catch {
    return undefined;
  }
}

export async function togglePlain(draft: Draft) {
  const { plain, body } = draft.content.value;
  if (plain) return draft.change({ plain: false, body: textToHTML(body) });
  const formatted = inert(body).querySelector(':not(div, br, blockquote)');
  if (formatted && !(await confirm({ title: t.toPlain, text: t.plainWarning, action: t.plainAction }))) return;
  draft.change({ plain: true, body: htmlToText(body), files: filesInUse(draft.content.value).map(file => ({ ...file, cid: undefined })) });
}
