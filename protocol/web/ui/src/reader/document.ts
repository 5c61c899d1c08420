// Makes one harmless document of the parts that are a message's body.
import type { BodyPart, Email } from '../core/types';
import { fitStyles } from './fit';
import { isPicture } from './images';
import { sanitizeForFrame } from './sanitize';
import { t } from './words';

// In a layer, plain rules give way to all of the mail's, and important ones beat all of the mail's.
const styles = `@layer page {
  html { color: #192422; font: .9375rem/1.55 system-ui, "Segoe UI", Roboto, "Noto Sans", Arial, sans-serif; overflow-wrap: break-word; }
  html, body { height: auto !important; min-height: 0 !important; -webkit-text-size-adjust: 100%; }
  body { display: flow-root; margin: 0; }
  body > p:first-child { margin-top: 0; }
  a[href] { color: #0b6b66; }
  img:not(table img) { max-width: 100%; }
  img[src][width]:not(table img) { height: auto; }
  img[data-src] { display: inline-block; background: #8882; }
  ${fitStyles}
  pre, [data-plain] { white-space: pre-wrap; }
  blockquote { margin: .5em 0; padding-left: 12px; border-left: 2px solid #c5cecb; color: #54625f; }
  [data-quote] > summary { width: fit-content; margin: 8px 2px; padding: 2px 10px; border-radius: 6px; background: #8882; font-size: 13px; cursor: pointer; }
  @media screen {
    :root[data-dark] { color-scheme: dark !important; }
    :root[data-dark], [data-dark] [data-colours] {
      color: var(--dark-text) !important; background-color: var(--dark-ground) !important; border-color: var(--dark-line) !important;
    }
    [data-dark] [data-colours="gradient"] { background-image: none !important; }
    [data-dark] img[src] { background-color: var(--dark-backing) !important; }
  }
}`;

function element(tag: string, attributes: Record<string, string>, ...children: (Node | string)[]): HTMLElement {
  const made = document.createElement(tag);
  for (const name in attributes) made.setAttribute(name, attributes[name]);
  made.append(...children);
  return made;
}

/** An html element. The first part in HTML gives it its attributes and styles. */
export function documentOf(email: Email, foldQuote = false): HTMLElement {
  const textOf = (part: BodyPart) => email.bodyValues[part.partId]?.value ?? '';
  const main = email.htmlBody.find(part => part.type === 'text/html');
  const root = sanitizeForFrame(main ? textOf(main) : '');
  const body = root.querySelector('body')!;
  const nodesOf = (part: BodyPart) => {
    if (part === main) return [...body.childNodes];
    if (part.type === 'text/html') return [...sanitizeForFrame(textOf(part)).querySelector('body')!.childNodes];
    if (part.type === 'text/plain') return [plainText(textOf(part))];
    return isPicture(part) ? [element('p', {}, element('img', { 'data-src': `part:${part.partId}`, alt: part.name ?? '' }))] : [];
  };
  for (const node of email.htmlBody.flatMap(nodesOf)) body.append(node);
  root.prepend(element('style', {}, styles));

  // A picture of one pixel is there only to tell on the reader.
  for (const pixel of root.querySelectorAll('img[data-src^="http" i]:is([width="0"], [width="1"]):is([height="0"], [height="1"])')) pixel.remove();
  for (const link of root.querySelectorAll<HTMLAnchorElement>('a[href]')) link.title = link.href;
  for (const link of root.querySelectorAll<HTMLAnchorElement>('a[data-anchor]')) link.href = `about:srcdoc#${link.dataset.anchor}`;
  if (foldQuote) foldLastQuote(body);
  return root;
}

const links = /(\b(?:https?:\/\/|www\.)[^\s<>"]{1,2000}[^\s<>".,;:!?')\]]|\b[\w.+-]{1,64}@[\w-]{1,63}(?:\.[\w-]{1,63}){1,8})/i;
const maxQuoteDepth = 8;

function plainText(text: string): HTMLElement {
  const levels = [element('div', { 'data-plain': '', dir: 'auto' })];
  for (const line of text.trimEnd().split(/\r?\n/)) {
    const marks = /^(> ?)*/.exec(line)![0];
    const depth = Math.min(maxQuoteDepth, marks.replaceAll(' ', '').length);
    levels.splice(depth + 1);
    while (levels.length <= depth) levels.push(levels.at(-1)!.appendChild(element('blockquote', { type: 'cite' })));
    `${line.slice(marks.length)}\n`.split(links).forEach((piece, i) => levels[depth].append(i % 2 ? link(piece) : piece));
  }
  return levels[0];
}

function link(text: string) {
  const href = /^https?:/i.test(text) ? text : /^www\./i.test(text) ? `https://${text}` : `mailto:${text}`;
  return element('a', { href, target: '_blank', rel: 'noopener noreferrer' }, text);
}

/** Folds the quotation with which an answer ends. One that is answered below stays open. */
function foldLastQuote(body: HTMLElement) {
  const quotes = 'blockquote[type=cite], .gmail_quote, .yahoo_quoted, #divRplyFwdMsg';
  const quote = [...body.querySelectorAll(quotes)].find(q => !q.parentElement!.closest(quotes));
  if (!quote) return;
  // Outlook marks only the head of what it quotes.
  const last = quote.id === 'divRplyFwdMsg' ? quote.parentNode!.lastChild! : quote;
  const range = body.ownerDocument.createRange();
  range.selectNodeContents(body);
  range.setStartAfter(last);
  if (!/^(--\s|$)/.test(range.toString().trim())) return;
  range.setStartBefore(quote);
  range.setEndAfter(last);
  if (range.toString().trim() === body.textContent!.trim()) return;
  range.insertNode(element('details', { 'data-quote': '' }, element('summary', {}, t.quoted), range.extractContents()));
}
