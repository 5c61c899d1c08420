// The reminder about a forgotten attachment.
import { fold } from '../core/format';
import { ownClasses } from './clean';
import type { Content } from './content';
import { htmlToText, inert } from './text';

/** English, and Vietnamese without diacritics. */
const mention =
  /\b(attach(ed|ing|ments?)|(i|i'll|i will|we|see) attach|(file|tep|xem|gui) attach|enclosed|dinh\s+kem|(g[uo]i|file|tep)\s+kem|kem\s+theo\s+(day|thu|e?-?mail))\b/;

/** The line after which plain text is a signature, a forwarded message or a quotation. */
const endOfOwnText = /^(--\s?|-{3,} .* -{3,})$/m;

/** The text that the user wrote: without quotations, forwarded messages and the signature. */
function ownText({ plain, body }: Content): string {
  const html = inert(plain ? '' : body);
  for (const other of html.querySelectorAll(`.${ownClasses.quote}, .${ownClasses.signature}, blockquote`))
    other.remove();
  return (plain ? body : htmlToText(html.innerHTML)).split(endOfOwnText)[0].replace(/^>.*/gm, '');
}

/** Reports whether the user mentions an attachment although the message has none. */
export function forgotFile(content: Content): boolean {
  // The subject of a reply or a forwarded message was written by somebody else.
  const subject = /^\s*(re|fwd?)\s*:/i.test(content.subject) ? '' : content.subject;
  if (content.files.some(file => !file.cid) || hasOwnImage(content)) return false;
  return mention.test(fold(`${subject}\n${ownText(content)}`));
}

/** An image that the user has put into the text may be the attachment. A logo in the signature or in a quotation is not. */
function hasOwnImage({ plain, body }: Content): boolean {
  return (
    !plain &&
    [...inert(body).querySelectorAll('img')].some(
      image => !image.closest(`.${ownClasses.quote}, .${ownClasses.signature}`),
    )
  );
}
