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

interface Query {
  sort: { property: string; isAscending?: boolean }[];
  position: number;
  limit: number;
}

type Sortable = Partial<EmailSummary> & { id: string };

/** RFC 8621 §4.4.2: addresses sort by the name, or else the address, of the first one. */
function sortKey(email: Sortable, property: string): string {
  const value = email[property as keyof Sortable];
  return Array.isArray(value) ? (value[0]?.name ?? value[0]?.email ?? '') : String(value ?? '');
}

// The sort keys of the last search. They never change, and scrolling asks for the same ones again.
let known = { property: '', keys: new Map<string, string>() };

async function sortKeys(ids: string[], property: string) {
  const before = known.property === property ? known.keys : new Map<string, string>();
  const keys = new Map(ids.map(id => [id, before.get(id) ?? '']));
  const missing = ids.filter(id => !before.has(id));
  for (const email of await getEmails<Sortable>(missing, [property])) keys.set(email.id, sortKey(email, property));
  known = { property, keys };
  return keys;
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
  const ids = lists.length > 1 ? await merge(lists, query.sort[0], end) : lists.flat();
  return { ids: ids.slice(query.position, end), total };
}

/** Merges sorted lists. Each keeps its order, even where the server collates differently. */
async function merge(lists: string[][], { property, isAscending = true }: Query['sort'][0], count: number) {
  const keys = await sortKeys(lists.flat(), property);
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  const order = (a: string[], b: string[]) =>
    compare(keys.get(a[0]) ?? '', keys.get(b[0]) ?? '') * (isAscending ? 1 : -1);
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
