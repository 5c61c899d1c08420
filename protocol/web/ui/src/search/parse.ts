// What is typed into the search field, as a filter of RFC 8621 §4.4.1. Marks and letter case are the server's business.
import { fold } from '../core/format';
import { parseSize } from '../core/size';
import { lineage, mailboxLabel, ownerPrefix, shortName, wholeTree } from '../core/mailboxes';
import { common, words } from '../core/words';
import { labels, labelsLoaded } from '../labels/labels';
import { ownAddresses } from './me';

export type Filter = Record<string, unknown>;

const t = words('search.errors', {
  folder: 'There is no folder “{1}”.',
  label: 'There is no label or folder “{1}”.',
  operator: '“{1}:” is not a search operator. Try {2}. To search for the text itself, put it in quotes.',
  noValue: 'Type what to look for after “{1}:”.',
  value: '“{1}” is not valid here. Try {2}.',
});

const combined = (operator: string, conditions: Filter[]): Filter => (conditions.length > 1 ? { operator, conditions } : (conditions[0] ?? {}));
export const all = (conditions: Filter[]) => combined('AND', conditions);

/** Finds a word in a table whose keys list English and Vietnamese names. */
const lookUp = <T>(table: Record<string, T>, word: string) => Object.entries(table).find(([names]) => names.split(' ').includes(fold(word).replace(/[\s_-]/g, '')))?.[1];

function refuse(value: string, examples: string): never {
  throw new Error(t.value(value, examples));
}

const utc = (date: Date) => date.toISOString().replace('.000', '');

/** The start of a day where the user is: 2026-12-31, or 31/12/2026. */
function day(value: string): string {
  const numbers = value.split(/[-/.]/).map(Number);
  const [year, month = 1, dayOfMonth = 1] = numbers[0] > 31 ? numbers : numbers.reverse();
  const date = new Date(year, month - 1, dayOfMonth);
  return year > 999 && year < 9999 && date.getMonth() === month - 1 ? utc(date) : refuse(value, '2026-12-31, 31/12/2026');
}

function ago(value: string): string {
  const [, count, unit] = /^(\d{1,3})([dwmy])$/.exec(value) ?? refuse(value, '7d, 2w, 6m, 1y');
  const now = new Date();
  const of = (wanted: string) => (unit === wanted ? +count : 0);
  return utc(new Date(now.getFullYear() - of('y'), now.getMonth() - of('m'), now.getDate() - of('d') - 7 * of('w')));
}

function bytes(value: string): number {
  const size = parseSize(value);
  return Number.isNaN(size) ? refuse(value, '500K, 5M') : size;
}

function folderNamed(name: string) {
  const wanted = fold(name);
  return wholeTree.value.find(m => fold(mailboxLabel(m)) === wanted)
    ?? wholeTree.value.find(m => fold(ownerPrefix(m) + lineage(m).map(({ name }) => name).join('/')) === wanted) // the untranslated path
    ?? wholeTree.value.find(m => [m.role, fold(m.name), fold(shortName(m)), m.role === 'junk' && 'spam'].includes(wanted));
}

function place(value: string): Filter {
  const found = folderNamed(value);
  if (found) return { inMailbox: found.id };
  if (lookUp({ 'anywhere all tatca': true }, value)) return {};
  throw new Error(t.folder(value));
}

/** The search cannot be parsed yet. It reads a signal, so it is parsed again when it can. */
export class NotLoaded extends Error {}

/** People who come from Gmail also call their folders labels, and write a space as "-". */
function label(value: string): Filter {
  if (!labelsLoaded.value) throw new NotLoaded(common.loading);
  const loosely = (name: string) => fold(name).replaceAll('-', ' ');
  const found = labels.value.find(({ name }) => name === value) ?? labels.value.find(({ name, keyword }) => [name, keyword].map(loosely).includes(loosely(value)));
  if (found) return { hasKeyword: found.keyword };
  if (folderNamed(value)) return place(value);
  throw new Error(t.label(value));
}

/** Matches a name or an address in any of the fields. In quotes, an address matches only itself. */
const person = (...fields: string[]) => (value: string) =>
  combined('OR', (/^(me|tôi)$/i.test(value) ? ownAddresses().map(address => `"${address}"`) : [value]).flatMap(text => fields.map(field => ({ [field]: text }))));

const states: Record<string, Filter> = {
  'unread chuadoc': { notKeyword: '$seen' },
  'read dadoc': { hasKeyword: '$seen' },
  'starred flagged sao gansao': { hasKeyword: '$flagged' },
  'answered datraloi': { hasKeyword: '$answered' },
  'draft nhap': { hasKeyword: '$draft' },
  'attachment attachments tep dinhkem': { hasAttachment: true },
};

type Operator = (value: string) => Filter;

const operators: Record<string, Operator> = {
  'from tu': person('from'),
  'to den': person('to', 'cc', 'bcc'),
  cc: person('cc'),
  bcc: person('bcc'),
  'subject tieude': subject => ({ subject }),
  'body noidung': body => ({ body }),
  'filename tentep': attachmentName => ({ attachmentName }),
  'label nhan': value => label(unquoted(value)),
  'in trong': value => place(unquoted(value)),
  // Telex makes "í" of "is" and "há" of "has".
  'is has la co i ha': value => lookUp(states, unquoted(value)) ?? refuse(value, 'is:unread, is:read, is:starred, has:attachment'),
  'before truoc': value => ({ before: day(value) }),
  'after sau': value => ({ after: day(value) }),
  olderthan: value => ({ before: ago(value) }),
  newerthan: value => ({ after: ago(value) }),
  'larger lonhon': value => ({ minSize: bytes(value) }),
  'smaller nhohon': value => ({ maxSize: bytes(value) }),
};

const unquoted = (text: string) => text.replaceAll('"', '');
const maxTokens = 60;
const commonOperators = 'from: to: subject: filename: label: in: is: has: before: after:';

/** Terms must all hold; OR binds closer, "-" negates, brackets group, also after an operator. Throws an Error in the user's words. */
export function parseSearch(text: string): { filter: Filter; namesPlace: boolean; mailboxId?: string } {
  const tidied = text.normalize().replace(/[“”]/g, '"').replace(/"[^"]*"|([\p{L}_]+):\s+/gu, (whole, name) => (name && lookUp(operators, name) ? `${name}:` : whole));
  const tokens = (tidied.match(/[()]|-(?=\S)|(?!-)(?:"[^"]*"?|[^\s()"])+/g) ?? []).slice(0, maxTokens);
  let namesPlace = false;

  function term(plain: Operator, negated = false): Filter {
    const token = tokens.shift() ?? '';
    if (token === '(') return all(sequence(plain, negated));
    if (token === '-') return { operator: 'NOT', conditions: [term(plain, !negated)] };
    // A colon in a time or a URL, or as in "Re: Hello", is part of the text.
    const [, name = '', value] = /^([\p{L}_-]{2,}|[ií]):(?!\/\/)(.*)$/u.exec(token) ?? [];
    const operator = lookUp(operators, name);
    const grouped = !value && tokens[0] === '(';
    if (!operator && value) throw new Error(t.operator(name, commonOperators));
    if (!operator) return plain(token);
    if (!value && !grouped) throw new Error(t.noValue(name));
    const noting: Operator = text => {
      const filter = operator(text);
      namesPlace ||= !negated && (operator === operators['in trong'] || 'inMailbox' in filter);
      return filter;
    };
    return grouped ? term(noting, negated) : noting(value);
  }

  function sequence(plain: Operator, negated = false): Filter[] {
    const terms: Filter[][] = [];
    while (tokens.length && tokens[0] !== ')') {
      const joint = terms.length && tokens.length > 1 && /^(OR|HOẶC|AND)$/.test(tokens[0]) ? tokens.shift() : 'AND';
      if (joint === 'AND') terms.push([]);
      terms.at(-1)!.push(term(plain, negated));
    }
    tokens.shift();
    return terms.map(alternatives => combined('OR', alternatives));
  }

  const conditions: Filter[] = [];
  while (tokens.length) conditions.push(...sequence(text => ({ text })));
  return { filter: all(conditions), namesPlace, mailboxId: conditions.find(c => c.inMailbox)?.inMailbox as string | undefined };
}
