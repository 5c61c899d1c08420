// Between HTML and plain text: for the plain alternative of each message, for quoting plain mail, and for changing the mode of writing.

/** Parses HTML into a document that runs nothing and loads nothing. */
export const inert = (html: string) => new DOMParser().parseFromString('<body>' + html, 'text/html').body;

export const escapeHTML = (text: string) => text.replace(/[&<>"]/g, sign => `&#${sign.charCodeAt(0)};`);

const maxQuoteDepth = 20;

/** A block for each line, with lines that begin with ">" in blockquotes. */
export function textToHTML(text: string): string {
  let html = '';
  let depth = 0;
  for (const line of text.split(/\r\n?|\n/)) {
    const marks = /^(> ?)*/.exec(line)![0];
    const wanted = Math.min(marks.replaceAll(' ', '').length, maxQuoteDepth);
    for (; depth < wanted; depth++) html += '<blockquote type="cite">';
    for (; depth > wanted; depth--) html += '</blockquote>';
    const spaced = escapeHTML(line.slice(marks.length)).replaceAll('\t', '    ').replace(/^ | (?= |$)/g, '&nbsp;');
    html += `<div>${spaced || '<br>'}</div>`;
  }
  return html + '</blockquote>'.repeat(depth);
}

/** What somebody would have typed who had no formatting: lists get signs, quotes ">", links their address. */
export const htmlToText = (html: string) => linesOf(inert(html)).join('\n').replaceAll('\u00a0', ' ').replaceAll('\u200b', '');

const blocks = /^(ADDRESS|ARTICLE|BLOCKQUOTE|CAPTION|CENTER|DD|DIV|DL|DT|FOOTER|H\d|HEADER|HR|LI|OL|P|PRE|SECTION|TABLE|TR|UL)$/;

function linesOf(parent: Element): string[] {
  const lines: string[] = [];
  let line = '';
  const endLine = (evenIfEmpty: boolean) => {
    if (line || evenIfEmpty) lines.push(line.replace(/[ \t]$/, ''));
    line = '';
  };
  const visit = (node: Node) => {
    if (node instanceof Text) {
      const words = node.data.replace(/[ \t\r\n]+/g, ' ');
      line += ' \t'.includes(line.slice(-1)) ? words.replace(/^ /, '') : words;
    }
    if (!(node instanceof Element) || node.matches('style,script,title')) return;
    if (node.tagName === 'BR') return endLine(true);
    if (blocks.test(node.tagName)) {
      endLine(false);
      return blockLines(node).forEach(each => lines.push(each));
    }
    node.childNodes.forEach(visit);
    line += node.matches('td,th') ? line && '\t' : remark(node);
  };
  parent.childNodes.forEach(visit);
  endLine(false);
  return lines;
}

function blockLines(block: Element): string[] {
  switch (block.tagName) {
    case 'HR':
      return ['----------'];
    case 'PRE':
      block.querySelectorAll('br').forEach(br => br.replaceWith('\n'));
      return block.textContent!.trimEnd().split('\n');
    case 'P':
      return block.nextElementSibling ? [...linesOf(block), ''] : linesOf(block);
    case 'BLOCKQUOTE':
      return linesOf(block).map(line => (/^[^>]/.test(line) ? '> ' : '>') + line);
    case 'UL':
    case 'OL':
      return listLines(block);
  }
  return linesOf(block);
}

function listLines(list: Element): string[] {
  let number = Number(list.getAttribute('start')) || 1;
  return [...list.children].flatMap(item => {
    const sign = item.tagName !== 'LI' ? '  ' : list.tagName === 'OL' ? `${number++}. ` : '- ';
    return blockLines(item).map((line, i) => (i ? ' '.repeat(sign.length) : sign) + line);
  });
}

/** What plain text has to spell out of an image or a link. */
function remark(element: Element): string {
  const alt = element.getAttribute('alt');
  if (alt) return `[${alt}]`;
  const href = element.getAttribute('href');
  const bare = (address: string) => address.trim().replace(/^(https?:\/\/|mailto:|tel:)|\/$/g, '');
  return href && bare(href) !== bare(element.textContent!) ? ` <${href}>` : '';
}
