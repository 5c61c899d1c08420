// The user's folders, and those that are shared with the user. The shell keeps them up to date.
import { computed, signal } from '@preact/signals';
import { locale } from './format';
import { ownerOf } from './ids';
import { callAll, get, session, set, sharedAccounts } from './jmap';
import type { GetResult, Mailbox, Right } from './types';
import { words } from './words';

export const roleNames = words('folders.roles', {
  inbox: 'Inbox',
  snoozed: 'Snoozed',
  drafts: 'Drafts',
  sent: 'Sent',
  archive: 'Archive',
  junk: 'Junk',
  trash: 'Trash',
});

export type Role = keyof typeof roleNames;
const roles: Role[] = ['inbox', 'snoozed', 'drafts', 'sent', 'archive', 'junk', 'trash'];

/** The user's own. */
export const mailboxes = signal<Mailbox[]>([]);
export const sharedMailboxes = signal<Mailbox[]>([]);
export const allMailboxes = computed(() => [...mailboxes.value, ...sharedMailboxes.value]);

/** The name of a shared mailbox, or the address of a colleague. */
export const ownerName = (owner: string) => session.value?.accounts[owner]?.name ?? '';

export const may = (mailbox: Mailbox | undefined, right: Right) => mailbox?.myRights?.[right] ?? true;

export const roleOf = (mailbox?: Mailbox) => roles.find(role => role === mailbox?.role);
/** The user's own mailbox of a role, or that of the account which the id `near` belongs to. */
export const mailboxByRole = (role: Role, near?: string) => allMailboxes.value.find(m => m.role === role && ownerOf(m.id) === ownerOf(near));
export const mailboxById = (id?: string | null) => allMailboxes.value.find(m => m.id === id);

/** The name in the user's language. */
export const shortName = (mailbox: Mailbox) => (roleOf(mailbox) ? roleNames[roleOf(mailbox)!] : mailbox.name);

export const ownerPrefix = ({ id }: Mailbox) => (ownerOf(id) ? `${ownerName(ownerOf(id)!)}/` : '');

/** The short name, after that of the owner if the mailbox is shared: "Sales/Inbox". */
export const mailboxName = (mailbox: Mailbox) => ownerPrefix(mailbox) + shortName(mailbox);

/** A mailbox and those above it, from the top down. */
export const lineage = (mailbox?: Mailbox): Mailbox[] => (mailbox ? [...lineage(mailboxById(mailbox.parentId)), mailbox] : []);

export const mailboxLabel = (mailbox: Mailbox) => ownerPrefix(mailbox) + lineage(mailbox).map(shortName).join('/');

/** Mailboxes in the order in which they are shown: by owner, each before its children, those with a role first. */
function inOrder(list: Mailbox[]) {
  const { compare } = new Intl.Collator(locale.value, { numeric: true });
  const rank = (m: Mailbox) => (roleOf(m) ? roles.indexOf(roleOf(m)!) : roles.length);
  const sorted = list.toSorted((a, b) => compare(ownerPrefix(a), ownerPrefix(b)) || rank(a) - rank(b) || compare(a.name, b.name));
  const below = (parentId: string | null): Mailbox[] => sorted.filter(m => m.parentId === parentId).flatMap(m => [m, ...below(m.id)]);
  return below(null);
}

/** The user's own mailboxes. */
export const mailboxTree = computed(() => inOrder(mailboxes.value));
/** The user's own mailboxes, and then the shared ones. */
export const wholeTree = computed(() => [...mailboxTree.value, ...inOrder(sharedMailboxes.value)]);

let asked = 0;
let shown = 0;

const properties = ['name', 'parentId', 'role', 'totalEmails', 'unreadEmails'];

export async function loadMailboxes(): Promise<void> {
  const turn = ++asked;
  const owners = sharedAccounts();
  const [own, shared] = await Promise.all([
    get<Mailbox>('Mailbox', { properties }),
    // A failure here must not hide the user's own folders.
    callAll<GetResult<Mailbox>>(owners.map(accountId => ['Mailbox/get', { accountId, properties: [...properties, 'myRights'] }])).catch(() => undefined),
  ]);
  if (String(owners) !== String(sharedAccounts())) return loadMailboxes();
  if (turn < shown) return;
  shown = turn;
  if (shared) sharedMailboxes.value = shared.flatMap(result => result.list);
  mailboxes.value = own;
}

/** Makes a mailbox. One that is there afterwards is as good, since the request may have been repeated. */
export async function createMailbox(name: string, parentId: string | null, role: Role | null = null): Promise<Mailbox> {
  const outcome = await set('Mailbox', { create: { new: { name, parentId, role, isSubscribed: true } } }).catch(error => error);
  await loadMailboxes();
  const made = mailboxById(outcome.created?.new.id) ?? (role && mailboxByRole(role)) ?? allMailboxes.value.find(m => m.name === name && m.parentId === parentId);
  if (!made) throw outcome;
  return made;
}

/** The mailbox of a role, which is made if the account has none. */
export const needMailbox = async (role: Role) => mailboxByRole(role) ?? createMailbox(role[0].toUpperCase() + role.slice(1), null, role);
