// Filters as forms show them, to and from Sieve.
//
// Each filter stands in its script twice: as JSON in a comment, and as code. A script counts as made of forms only if writing those filters gives exactly
// its text. So forms never hide or drop what a person has added. It follows that what is written for an existing kind of filter must never change.

export type Field = 'from' | 'to' | 'subject' | 'body' | 'list' | 'header' | 'size';
export type Relation = 'contains' | 'lacks' | 'is' | 'isNot' | 'begins' | 'ends' | 'over' | 'under';
export type Verb = 'move' | 'copy' | 'read' | 'star' | 'forward' | 'redirect' | 'reject' | 'discard';

export interface Condition {
  field: Field;
  relation: Relation;
  /** For a size, in megabytes. */
  value: string;
  header?: string;
}

export interface Action {
  verb: Verb;
  /** The path of a folder, an address or a reason. */
  value: string;
  /** Finds the folder when it has been renamed or moved. */
  mailboxId?: string;
}

export interface Filter {
  id: string;
  name: string;
  on: boolean;
  match: 'all' | 'any' | 'always';
  conditions: Condition[];
  actions: Action[];
  /** Later filters leave the message alone. */
  stop: boolean;
  /** It applies to spam, too, and so can take that out of Junk. */
  spam: boolean;
}

export interface Forms {
  filters: Filter[];
  /** The name of a hand-written script that runs after them. */
  next?: string;
}

export const quote = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`;
const oneLine = (text: string) => text.replace(/[\p{Cc}\u2028\u2029]/gu, ' ');

/** Vietnamese is written both "hóa" and "hoá", "thúy" and "thuý", as each one's keyboard has it. A filter finds both. */
function writeKey(key: string): string {
  const toneLast = key.normalize('NFD').replace(/(o|(?<!q)u)([\u0300\u0301\u0303\u0309\u0323])((?<=o.)[ae]|(?<=u.)y)(?![\p{L}\p{M}])/giu, '$1$3$2');
  const toneFirst = toneLast.replace(/(o|(?<!q)u)((?<=o)[ae]|(?<=u)y)([\u0300\u0301\u0303\u0309\u0323])(?![\p{L}\p{M}])/giu, '$1$3$2');
  return toneFirst === toneLast ? quote(key) : `[${[...new Set([key, toneFirst.normalize(), toneLast.normalize()])].map(quote).join(', ')}]`;
}

function writeTest({ field, relation, value, header }: Condition): string {
  if (field === 'size') return `size :${relation === 'over' ? 'over' : 'under'} ${Math.round(Number(value) * 1024)}K`;
  const literal = value.replace(/[*?\\]/g, '\\$&');
  const key = relation === 'begins' ? `${literal}*` : relation === 'ends' ? `*${literal}` : value;
  const match = relation === 'contains' || relation === 'lacks' ? ':contains' : key === value ? ':is' : ':matches';
  // "Contains" also looks at people's names; the others mean the address.
  const test = field === 'body' ? 'body' : (field === 'from' || field === 'to') && match !== ':contains' ? 'address' : 'header';
  const where = { from: '"from"', to: '["to", "cc"]', subject: '"subject"', list: '"list-id"', header: quote(header ?? ''), body: ':text' }[field];
  return `${relation === 'lacks' || relation === 'isNot' ? 'not ' : ''}${test} :comparator "i;unicode-casemap" ${match} ${where} ${writeKey(key)}`;
}

function writeAction({ verb, value, mailboxId }: Action): string {
  const folder = `:create ${mailboxId ? `:mailboxid ${quote(mailboxId)} ` : ''}${quote(value)}`;
  return {
    move: `fileinto ${folder}`,
    copy: `fileinto :copy ${folder}`,
    read: `addflag ${quote('\\Seen')}`,
    star: `addflag ${quote('\\Flagged')}`,
    forward: `redirect :copy ${quote(value)}`,
    redirect: `redirect ${quote(value)}`,
    reject: `reject ${quote(value)}`,
    discard: 'discard',
  }[verb];
}

const noSpam = 'spamtest :value "lt" :comparator "i;ascii-numeric" "6"';

function writeFilter(filter: Filter): string[] {
  const test = filter.match === 'always' ? 'true' : `${filter.match === 'any' ? 'anyof' : 'allof'} (${filter.conditions.map(writeTest).join(',\n          ')})`;
  // RFC 5232 §5: a message is filed with the flags that it has by then.
  const flags = (action: Action) => Number(action.verb === 'read' || action.verb === 'star');
  const commands = [...filter.actions.toSorted((a, b) => flags(b) - flags(a)).map(writeAction), ...(filter.stop ? ['stop'] : [])];
  const code = [`# rule:[${oneLine(filter.name)}]`, `if ${filter.spam ? test : `allof (${noSpam},\n          ${test})`} {`, ...commands.map(command => `  ${command};`), '}'];
  return ['', `# filter: ${JSON.stringify(filter)}`, ...(filter.on ? code : [])];
}

export const writeScript = ({ filters, next }: Forms) => [
  '# Made by the mail page. Once this text is changed, the page shows it as a script and no longer as filters.',
  'require ["body", "comparator-i;unicode-casemap", "copy", "fileinto", "imap4flags", "include", "mailbox", "mailboxid", "reject"];',
  'require ["comparator-i;ascii-numeric", "relational", "spamtest"];',
  ...filters.flatMap(writeFilter),
  ...(next ? ['', `# next: ${JSON.stringify(next)}`, `include :personal :optional ${quote(next)};`] : []),
  '',
].join('\n');

/** Undefined for a script that a person has written or changed. Its lines end in "\n". */
export function readScript(text: string): Forms | undefined {
  const comments = (start: string) => text.split('\n').filter(line => line.startsWith(start)).map(line => JSON.parse(line.slice(start.length)));
  try {
    const forms = { filters: comments('# filter: '), next: comments('# next: ')[0] };
    return writeScript(forms).trimEnd() === text.trimEnd() ? forms : undefined;
  } catch {
    return undefined;
  }
}
