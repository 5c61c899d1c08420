// Searches that span accounts. A JMAP query covers one account only.
import { accountId, type Call, call, callAll, sharedAccounts } from '../core/jmap';
import type { EmailSummary, QueryResult } from '../core/types';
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
type Load = (ids: string[], properties: string[]) => Promise<Sortable[]>;

/** RFC 8621 §4.4.2: addresses sort by the name, or else the address, of the first one. */
function sortKey(email: Sortable | undefined, { property, keyword }: Comparator): string {
  const value = keyword ? !!email?.keywords?.[keyword] : email?.[property as keyof Sortable];
  return Array.isArray(value) ? (value[0]?.name ?? value[0]?.email ?? '') : String(value ?? '');
}

// The emails of the last search. Scrolling asks for the same ones again, and only keywords change.
let known = { properties: '', emails: new Map<string, Sortable>() };

async function loadSortable(ids: string[], sort: Comparator[], load: Load) {
  const properties = sort.map(({ property, keyword }) => (keyword ? 'keywords' : property));
  const reusable = known.properties === String(properties) && !properties.includes('keywords');
  const kept = ids.flatMap(id => (reusable && known.emails.get(id)) || []);
  const emails = new Map(kept.map(email => [email.id, email]));
  const missing = ids.filter(id => !emails.has(id));
  for (const email of await load(missing, properties)) emails.set(email.id, email);
  known = { properties: String(properties), emails };
  return emails;
}

/** Runs Email/query in several accounts, and returns one window of the merged results. */
export async function queryAcross(accounts: string[], query: Query, load: Load) {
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
  const ids = lists.length > 1 ? await merge(lists, query.sort, end, load) : lists.flat();
  return { ids: ids.slice(query.position, end), total };
}

/** Merges sorted lists. Each keeps its order, even where the server collates differently. */
async function merge(lists: string[][], sort: Comparator[], count: number, load: Load) {
  const emails = await loadSortable(lists.flat(), sort, load);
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
