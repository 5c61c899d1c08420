// Ids of shared accounts. A JMAP id is unique only within its account, so in the page the id of a
// shared mailbox, email, thread or blob ends in "~" and the id of that account: "E1f~A2". The ids
// of the user's own account have no suffix. core/jmap.ts removes the suffix from requests and adds
// it to responses, so other code needs no account ids.

/** The shared account that an id belongs to, or undefined for the user's own. */
export const ownerOf = (id?: string | null): string | undefined => id?.split('~')[1];

/** The id as the server knows it. */
export const bare = (id: string) => id.split('~')[0];

export const within = (id: string, owner?: string) => (owner ? `${id}~${owner}` : id);

const idShape = /^[BEMT][\da-f-]+(~\w+)?$/;
const holdsIds = /^(ids?|destroy(ed)?|notFound|anchor|inMailbox\w*|(?!message)\w+Ids?)$/;
const keyedByIds = /^(mailboxIds|updated?|notUpdated|notDestroyed|parsed)$/;

type Change = (id: string, property: string) => string;

/** Returns a copy of the arguments or the result of a method, with every id passed through `change`. */
export function mapIds<T>(value: T, change: Change, property = ''): T {
  const one = (id: string, of: string) => (idShape.test(id) ? change(id, of) : id);
  if (typeof value === 'string') return (holdsIds.test(property) ? one(value, property) : value) as T;
  if (Array.isArray(value)) return value.map(item => mapIds(item, change, property)) as T;
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const key = (name: string) =>
    keyedByIds.test(property)
      ? one(name, property)
      : name.replace(/^(mailboxIds\/)(.+)/, (_, path, id) => path + one(id, 'mailboxIds'));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [key(name), mapIds(item, change, name)])) as T;
}

/** The ids in the arguments of a method that stand under a property for which `wanted` is true. */
export function idsIn(args: object, wanted: (property: string) => boolean): string[] {
  const found: string[] = [];
  mapIds(args, (id, property) => {
    if (wanted(property)) found.push(id);
    return id;
  });
  return found;
}

/** Groups items by the account of their id. */
export function byOwner<T>(items: T[], idOf: (item: T) => string): T[][] {
  const owners = new Set(items.map(item => ownerOf(idOf(item))));
  return [...owners].map(owner => items.filter(item => ownerOf(idOf(item)) === owner));
}
