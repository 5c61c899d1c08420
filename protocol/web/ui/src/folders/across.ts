// Searches and moves that span accounts. Standard JMAP does both within one account only.
import { bare, ownerOf, within } from '../core/ids';
import { accountId, type Call, call, callAll, sharedAccounts } from '../core/jmap';
import type { EmailSummary, QueryResult, SetResult } from '../core/types';
import type { Patch } from '../mail/changes';
import { getEmails } from '../mail/rows';
import type { View } from '../mail/view';

/** The accounts whose mail a view lists, if there are several. */
export function accountsOf({ path, mailboxId }: View): string[] | undefined {
  const shared = path[0] === 'search' && !mailboxId ? sharedAccounts() : [];
  return shared.length ? [accountId(), ...shared] : undefined;
}

interface Comparator {
  property: string;
  isAscending?: boolean;
  keyword?: string;
}

interface Query {
  sort: Comparator[];
  position: number;
  limit: number;
}

type Sortable = Partial<EmailSummary> & { id: string };

/** RFC 8621 §4.4.2: addresses sort by the name, or else the address, of the first one. */
function sortKey(email: Sortable | undefined, { property, keyword }: Comparator): string {
  const value = keyword ? !!email?.keywords?.[keyword] : email?.[property as keyof Sortable];
  return Array.isArray(value) ? (value[0]?.name ?? value[0]?.email ?? '') : String(value ?? '');
}

// The emails of the last search. Scrolling asks for the same ones again, and only keywords change.
let known = { properties: '', emails: new Map<string, Sortable>() };

async function loadSortable(ids: string[], sort: Comparator[]) {
  const properties = sort.map(({ property, keyword }) => (keyword ? 'keywords' : property));
  const reusable = known.properties === String(properties) && !properties.includes('keywords');
  const kept = ids.flatMap(id => (reusable && known.emails.get(id)) || []);
  const emails = new Map(kept.map(email => [email.id, email]));
  const missing = ids.filter(id => !emails.has(id));
  for (const email of await getEmails<Sortable>(missing, properties)) emails.set(email.id, email);
  known = { properties: String(properties), emails };
  return emails;
}

/** Runs Email/query in several accounts, and returns one window of the merged results. */
export async function queryAcross(accounts: string[], query: Query) {
  const end = query.position + query.limit;
  const from = (accountId: string, position: number): Call => [
    'Email/query',
    { ...query, accountId, position, limit: end - position },
  ];
  const results = await callAll<QueryResult>(accounts.map(account => from(account, 0)));
  for (const [i, { ids, total }] of results.entries()) {
    // The server limits the ids of one response.
    for (let more = ids; more.length && ids.length < Math.min(end, total); ids.push(...more)) {
      more = (await call<QueryResult>(...from(accounts[i], ids.length))).ids;
    }
  }
  const total = results.reduce((sum, result) => sum + result.total, 0);
  const lists = results.map(result => result.ids).filter(ids => ids.length);
  const ids = lists.length > 1 ? await merge(lists, query.sort, end) : lists.flat();
  return { ids: ids.slice(query.position, end), total };
}

/** Merges sorted lists. Each keeps its order, even where the server collates differently. */
async function merge(lists: string[][], sort: Comparator[], count: number) {
  const emails = await loadSortable(lists.flat(), sort);
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  const by = (c: Comparator, a: string, b: string) =>
    compare(sortKey(emails.get(a), c), sortKey(emails.get(b), c)) * (c.isAscending === false ? -1 : 1);
  const order = ([a]: string[], [b]: string[]) => sort.reduce((result, c) => result || by(c, a, b), 0);
  const ids: string[] = [];
  for (let open = lists; open.length && ids.length < count; open = open.filter(list => list.length)) {
    ids.push(...open.reduce((first, list) => (order(list, first) < 0 ? list : first)).splice(0, 1));
  }
  return ids;
}

const foldersIn = (patch: Patch, added: boolean) =>
  Object.keys(patch).flatMap(path => (path.startsWith('mailboxIds/') && !!patch[path] === added ? path.slice(11) : []));

/** Whether a patch takes an email from the folders of one account to those of another. */
export const crosses = (patch: Patch) =>
  foldersIn(patch, true).some(to => foldersIn(patch, false).some(from => ownerOf(from) !== ownerOf(to)));

/**
 * Carries out patches that cross accounts. The server moves each email in one step and keeps its
 * id, so a repeated request changes nothing, and the inverse patch moves the email back.
 */
export async function moveAcross(patches: [string, Patch][]): Promise<Pick<SetResult, 'updated' | 'notUpdated'>> {
  const moves = new Map<string, string[]>();
  const keywords: Record<string, Patch> = {};
  for (const [id, patch] of patches) {
    const [from, to] = [foldersIn(patch, false), foldersIn(patch, true)];
    for (let i = 0; i < Math.max(from.length, to.length); i++) {
      const route = `${from[i] ?? from[0]} ${to[i] ?? to[0]}`;
      moves.set(route, [...(moves.get(route) ?? []), id]);
    }
    const rest = Object.entries(patch).filter(([path]) => path.startsWith('keywords/'));
    if (rest.length) keywords[within(bare(id), ownerOf(to[0]))] = Object.fromEntries(rest);
  }
  const result = { updated: {} as Record<string, null>, notUpdated: {} as NonNullable<SetResult['notUpdated']> };
  for (const [route, ids] of moves) {
    const [from, to] = route.split(' ');
    const account = (id: string) => ownerOf(id) ?? accountId();
    const move = { fromMailboxId: from, toAccountId: account(to), toMailboxId: bare(to), ids: ids.map(bare) };
    const problem = await call('Email/move', { accountId: account(from), ...move }).then(
      () => undefined,
      error => error.problem ?? Promise.reject(error),
    );
    for (const id of ids) {
      if (problem) result.notUpdated[id] = problem;
      else result.updated[id] = null;
    }
  }
  // Keywords such as $junk are best effort: the user may lack the right to set them there.
  if (Object.keys(keywords).length && Object.keys(result.updated).length) await call('Email/set', { update: keywords });
  return result;
}
