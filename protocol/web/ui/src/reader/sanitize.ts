// Makes a stranger's HTML harmless. The frame's sandbox and the Content-Security-Policy stand behind this.
//
// Nothing that comes out loads anything: an image's address (cid:, http: or https:) is moved from src to data-src, a background's to data-background,
// and the page decides what to fetch. The result is nodes, which are never written out and parsed again.
import DOMPurify from 'dompurify';

const forbiddenTags = ['form', 'input', 'button', 'select', 'textarea', 'audio', 'video', 'source', 'track', 'dialog', 'template', 'canvas', 'map', 'area'];
const forbiddenAttributes = ['srcset', 'poster', 'action', 'download', 'tabindex', 'popover', 'popovertarget', 'autofocus', 'usemap', 'loading'];
const embeddedImage = /^data:image\/(png|jpe?g|gif|webp|avif|bmp)[;,]/i;
const fetchable = /^(https?:\/\/|cid:)/i;
// A backslash can spell any of the others where the browser has not parsed the value yet, as in a variable.
const loadsSomething = /url\(|image(-set)?\(|src\(|\\/i;

/** The frame inherits the page's policy, and adds a stricter one, which stays when the mail takes the place of this document's elements. */
export const emptyDocument = '<!doctype html><meta http-equiv="x-dns-prefetch-control" content="off">'
  + `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data: blob:">`;

/** For the frame in which mail is read: an html element with head and body, and the mail's style sheets. */
export function sanitizeForFrame(html: string): HTMLElement {
  const root = DOMPurify.sanitize(html, {
    USE_PROFILES: { html: true },
    ALLOW_DATA_ATTR: false,
    FORBID_TAGS: forbiddenTags,
    FORBID_ATTR: forbiddenAttributes,
    WHOLE_DOCUMENT: true,
    RETURN_DOM: true,
  }) as HTMLElement | null;
  // A frameset has no body.
  if (!root?.querySelector('body')) return new DOMParser().parseFromString('', 'text/html').documentElement;
  for (const element of [root, ...root.querySelectorAll<HTMLElement>('*')]) disarm(element);
  for (const style of root.querySelectorAll('style')) style.textContent = cleanSheet(style.textContent ?? '');
  return root;
}

function take(element: Element, attribute: string): string {
  const address = element.getAttribute(attribute) ?? '';
  element.removeAttribute(attribute);
  return address.trim().replace(/^\/\//, 'https://');
}

function disarm(element: HTMLElement) {
  const source = take(element, 'src');
  if (element.localName === 'img' && embeddedImage.test(source)) element.setAttribute('src', source);
  if (element.localName === 'img' && fetchable.test(source)) element.dataset.src = source;

  const background = take(element, 'background') || /^url\("([^"]*)"\)$/.exec(element.style.backgroundImage)?.[1] || '';
  if (fetchable.test(background)) element.dataset.background = background;

  // A relative link would lead to our own server, with the user's cookie.
  const link = take(element, 'href');
  if (element.localName === 'a' && /^(https?:\/\/|mailto:|tel:)/i.test(link)) Object.assign(element, { href: link, target: '_blank', rel: 'noopener noreferrer' });
  if (element.localName === 'a' && link.startsWith('#')) element.dataset.anchor = link.slice(1);

  if (element.hasAttribute('style')) element.setAttribute('style', cleanStyle(element.style).replaceAll(' !important', ''));
}

function cleanStyle(style: CSSStyleDeclaration): string {
  for (const name of [...style]) {
    const value = style.getPropertyValue(name);
    // The frame is as high as its content, so a length that depends on the frame's height would grow without end.
    if (loadsSomething.test(value) || /\d[dsl]?v(h|b|max|min)\b/i.test(value)) style.removeProperty(name);
  }
  return loadsSomething.test(style.cssText) ? '' : style.cssText;
}

function cleanSheet(css: string): string {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(css);
  return cleanRules(sheet.cssRules);
}

// Rules for a dark scheme go too: they would follow the system, not the user's choice on this page.
function cleanRules(rules: CSSRuleList): string {
  return [...rules].map(rule => {
    // Many responsive templates tie their rules to an attribute "yahoo" of the body, which DOMPurify removes.
    if (rule instanceof CSSStyleRule) return `${rule.selectorText.replace(/body\[yahoo(="\w*")?]/g, 'body')}{${cleanStyle(rule.style)}}`;
    if (rule instanceof CSSMediaRule && !/dark|height/.test(rule.conditionText)) return `@media ${rule.conditionText}{${cleanRules(rule.cssRules)}}`;
    return '';
  }).join('');
}
