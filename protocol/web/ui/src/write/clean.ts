// The editor is a part of the page, not a frame, and what is quoted, pasted or reopened in it may be hostile. So it gets only what is listed here:
// nothing that runs or loads, no style sheet, none of the page's classes or ids, and no style with which a box leaves its place.
import DOMPurify from 'dompurify';
import { inert } from './text';

const list = (names: string) => names.split(/\s+/);

const tags = list(`a abbr address article b big blockquote br caption center cite code col colgroup dd del div dl dt em font footer h1 h2 h3 h4 h5 h6 header hr
  i img ins li ol p pre q s section small span strike strong sub sup table tbody td tfoot th thead tr tt u ul`);
const attributes = list(`align alt bgcolor border cellpadding cellspacing class color colspan data-source dir face height href rowspan size src start style
  title type valign width`);
const styles = /^(color|background-color|display|(max-)?width|height|line-height|vertical-align|list-style-type)$|^(font|text-(align|decoration)|white-space)/;
const boxStyles = /^(margin|padding|border(?!-image))/;

/** The classes by which the editor finds its own spans, the signature and the quoted message again. */
export const ownClasses = {
  color: 'qm-color', fontFamily: 'qm-font', fontSize: 'qm-size', highlight: 'qm-highlight', signature: 'qm-signature', quote: 'qm-quote',
};

export const imageTypes = ['image/png', 'image/jpeg', 'image/gif', 'image/webp'];

// An instance of its own, so that the hooks for reading mail do not apply.
const purifier = DOMPurify(window);

/** Cleans HTML for the editor. Images keep their address in data-source, where it loads nothing. */
export function clean(html: string): DocumentFragment {
  const fragment = purifier.sanitize(html, {
    ALLOWED_TAGS: tags, ALLOWED_ATTR: attributes, ALLOW_DATA_ATTR: false, ALLOW_ARIA_ATTR: false, RETURN_DOM_FRAGMENT: true,
  })!;
  for (const element of fragment.querySelectorAll<HTMLElement>('*')) {
    if (!Object.values(ownClasses).includes(element.className)) element.removeAttribute('class');
    if (!/^(https?|mailto|tel):/i.test(element.getAttribute('href') ?? '')) element.removeAttribute('href');
    cleanStyle(element);
    cleanSource(element);
  }
  return fragment;
}

function cleanStyle(element: HTMLElement) {
  const { style } = element;
  // What its reader could not see is not passed on in that reader's name.
  if (style.display === 'none') return element.remove();
  for (const name of [...style]) {
    const value = style.getPropertyValue(name).replace(/\b(rgba?|hsla?)\(/g, '');
    if (!(styles.test(name) || boxStyles.test(name)) || /^-[\d.]|^$|[(\\]/.test(value)) style.removeProperty(name);
  }
  // Written anew, it lacks what this browser did not understand and another might.
  if (style.length) element.setAttribute('style', style.cssText);
  else element.removeAttribute('style');
}

function cleanSource(element: HTMLElement) {
  const source = element.dataset.source ?? element.getAttribute('src') ?? '';
  element.removeAttribute('src');
  delete element.dataset.source;
  if (element.tagName !== 'IMG') return;
  element.setAttribute('alt', element.getAttribute('alt') ?? '');
  if (imageTypes.some(type => source.startsWith(`data:${type};base64,`))) element.setAttribute('src', source);
  else if (/^(https?|cid):/i.test(source)) element.dataset.source = source;
  else element.remove();
}

/** Somebody else's HTML as it may be quoted: clean, with all its elements closed, and with no signature that could be taken for ours. */
export function cleanQuote(html: string): string {
  const body = inert('');
  body.append(clean(html));
  body.querySelectorAll('[class]').forEach(element => element.removeAttribute('class'));
  return body.innerHTML;
}

/** The editor's HTML as other mail programs need it: images have their addresses back, and quotes carry their line with them. */
export function outgoing(html: string): HTMLElement {
  const body = inert('');
  body.append(clean(html));
  for (const image of body.querySelectorAll<HTMLElement>('[data-source]')) {
    image.setAttribute('src', image.dataset.source!);
    delete image.dataset.source;
  }
  for (const quote of body.querySelectorAll('blockquote:not([style])')) quote.setAttribute('style', 'margin:0;padding-left:1ex;border-left:2px solid #ccc');
  return body;
}
