// Signatures, and what else changes with the sender.
import { identities, type Identity } from '../identities/identities';
import { distinct } from './addresses';
import { cleanQuote, ownClasses } from './clean';
import { sender, type Content } from './content';
import { htmlToText, inert, textToHTML } from './text';

export const signatureOf = ({ htmlSignature, textSignature }: Identity) => cleanQuote(htmlSignature || (textSignature && textToHTML(textSignature)));

/** The signature below the line by which mail programs know one (RFC 3676 §4.3), or nothing. */
export function signatureBlock(identity?: Identity): string {
  const html = identity && signatureOf(identity);
  return html ? `<div class="${ownClasses.signature}"><div><br></div><div>--&nbsp;</div><div>${html}</div></div>` : '';
}

export function changeIdentity(content: Content, identity: Identity): Partial<Content> {
  const former = identities.value.find(({ id }) => id === content.identityId);
  const body = (content.plain ? replaceInText : replaceInHTML)(content.body, signatureBlock(former), signatureBlock(identity));
  return { ...sender(identity), body, bcc: distinct([...distinct(content.bcc, former?.bcc ?? []), ...(identity.bcc ?? [])]) };
}

function replaceInText(text: string, former: string, next: string): string {
  const lines = (html: string) => html && '\n' + htmlToText(html);
  return former ? text.replace(lines(former), () => lines(next)) : text + lines(next);
}

function replaceInHTML(html: string, former: string, next: string): string {
  const body = inert(html);
  const present = body.querySelector('.' + ownClasses.signature);
  const letters = (element: Element | null) => element?.textContent!.replace(/\s/g, '') ?? '';
  // A signature that was written in, or deleted, is the user's own text now.
  if (letters(present) !== letters(inert(former))) return html;
  const place = present ?? body.querySelector('.' + ownClasses.quote);
  (place ?? body).insertAdjacentHTML(place ? 'beforebegin' : 'beforeend', next);
  present?.remove();
  return body.innerHTML;
}
