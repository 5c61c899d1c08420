// Between label names and IMAP keywords, which are ASCII atoms. The encoding is that of Thunderbird,
// so a tag of the same name there is the same keyword.
import type { Label } from './labels';
import { standardNames } from './words';

export const colors = ['red', 'orange', 'yellow', 'green', 'teal', 'blue', 'purple', 'pink', 'gray'] as const;

/** The server allows 100 bytes. The rest is for a suffix. */
const maxKeywordLength = 95;

/** Thunderbird's $label1 to $label5. Evolution has the same five, as $labelimportant and so on. */
const standard = [
  ['important', 'red'],
  ['work', 'orange'],
  ['personal', 'green'],
  ['todo', 'blue'],
  ['later', 'purple'],
] as const;

/** Keywords that mail clients and webmail set for their own bookkeeping. */
const technical =
  /^(\$(?!label)|(no[nt]?)?junk(recorded)?$|forwarded$|redirected$|old$|receipt-handled$|invitation-(accepted|tentative|declined)$|kmail|encrypted$|signed$)/;

export const isLabel = (keyword: string) => !technical.test(keyword);

const hex = (byte: number) => `=${byte.toString(16).padStart(2, '0')}`;

const encode = (letter: string) =>
  /[!-~]/.test(letter) && !'=()[]{}%*"\\<>;&'.includes(letter)
    ? letter.toLowerCase()
    : [...new TextEncoder().encode(letter)].map(hex).join('');

/** Returns a keyword for a new label that is neither `taken` nor special to mail clients. */
export function keywordFor(name: string, taken: (keyword: string) => boolean): string {
  let base = '';
  for (const letter of name) {
    if (base.length + encode(letter).length > maxKeywordLength - 2) break;
    base += encode(letter);
  }
  if (base[0] === '$' || !isLabel(base)) base = hex(base.charCodeAt(0)) + base.slice(1);
  let keyword = base;
  for (let n = 1; taken(keyword); n++) keyword = `${base}_${n}`;
  return keyword;
}

function decode(keyword: string): string {
  try {
    return decodeURIComponent(keyword.replace(/=(?=[\da-f]{2})/g, '%'));
  } catch {
    return keyword;
  }
}

/** Returns the label for a keyword that has no record on the server. */
export function impliedLabel(keyword: string): Label {
  const known = standard.find(([key], i) => keyword === `$label${i + 1}` || keyword === `$label${key}`);
  if (known) return { keyword, name: standardNames[known[0]], color: known[1] };
  const name =
    decode(keyword)
      .replace(/[_"\p{Cc}\p{Cf}]/gu, ' ')
      .trim() || keyword;
  return { keyword, name: name[0].toUpperCase() + name.slice(1), color: 'gray' };
}

/** The path of a keyword in a JMAP patch (RFC 6901). */
export const keywordPath = (keyword: string) => `keywords/${keyword.replaceAll('~', '~0').replaceAll('/', '~1')}`;
