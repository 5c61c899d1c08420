// What is typed into the search field, as a filter of RFC 8621 §4.4.1. Marks and letter case are the server's business.
import { fold } from '../core/format';
import { mailboxLabel, mailboxName, mailboxTree } from '../core/mailboxes';
import { words } from '../core/words';

export type Filter = Record<string, unknown>;

const t = words('search.errors', {
  folder: 'There is no folder “{1}”.',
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
  const [, count, unit] = /^(\d{1,10}(?:\.\d+)?)([kmg]?)b?$/.exec(value.toLowerCase().replace(',', '.')) ?? refuse(value, '500K, 5M');
  return Math.round(+count * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit));
}

function place(value: string): Filter {
  const wanted = fold(value);
  const found = mailboxTree.value.find(m => fold(mailboxLabel(m)) === wanted)
    ?? mailboxTree.value.find(m => [m.role, fold(m.name), fold(mailboxName(m)), m.role === 'junk' && 'spam'].includes(wanted));
  if (found) return { inMailbox: found.id };
  if (lookUp({ 'anywhere all tatca': true }, value)) return {};
  throw new Error(t.folder(value));
}

const states: Record<string, Filter> = {
  'unread chuadoc': { notKeyword: '$seen' },
  'read dadoc': { hasKeyword: '$seen' },
  'starred flagged sao gansao': { hasKeyword: '$flagged' },
  'answered datraloi': { hasKeyword: '$answered' },
  'draft nhap': { hasKeyword: '$draft' },
  'attachment attachments tep dinhkem': { hasAttachment: true },
};

const operators: Record<string, (value: string) => Filter> = {
  'from tu': from => ({ from }),
  'to den': to => combined('OR', [{ to }, { cc: to }, { bcc: to }]),
  cc: cc => ({ cc }),
  bcc: bcc => ({ bcc }),
  'subject tieude': subject => ({ subject }),
  'body noidung': body => ({ body }),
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

/** Terms must all hold; OR binds closer, "-" negates, brackets group. Throws an Error in the user's words. */
export function parseSearch(text: string): { filter: Filter; namesPlace: boolean; mailboxId?: string } {
  const tidied = text.normalize().replace(/[“”]/g, '"').replace(/"[^"]*"|([\p{L}_]+):\s+/gu, (whole, name) => (name && lookUp(operators, name) ? `${name}:` : whole));
  const tokens = (tidied.match(/[()]|-(?=\S)|(?!-)(?:"[^"]*"?|[^\s()"])+/g) ?? []).slice(0, maxTokens);
  let namesPlace = false;

  function term(negated = false): Filter {
    const token = tokens.shift() ?? '';
    if (token === '(') return all(sequence());
    if (token === '-') return { operator: 'NOT', conditions: [term(true)] };
    const [, name = '', value] = /^([^":]+):(.+)$/.exec(token) ?? [];
    const operator = lookUp(operators, name);
    namesPlace ||= !negated && operator === operators['in trong'];
    return operator ? operator(value) : { text: token };
  }

  function sequence(): Filter[] {
    const terms: Filter[][] = [];
    while (tokens.length && tokens[0] !== ')') {
      const joint = terms.length && tokens.length > 1 && /^(OR|HOẶC|AND)$/.test(tokens[0]) ? tokens.shift() : 'AND';
      if (joint === 'AND') terms.push([]);
      terms.at(-1)!.push(term());
    }
    tokens.shift();
    return terms.map(alternatives => combined('OR', alternatives));
  }

  const conditions: Filter[] = [];
  while (tokens.length) conditions.push(...sequence());
  return { filter: all(conditions), namesPlace, mailboxId: conditions.find(c => c.inMailbox)?.inMailbox as string | undefined };
}
