// The user's folders. The shell keeps them up to date.
import { computed, signal } from '@preact/signals';
import { locale } from './format';
import { get, set } from './jmap';
import type { Mailbox } from './types';
import { words } from './words';

export const roleNames = words('folders.roles', {
  inbox: 'Inbox',
  drafts: 'Drafts',
  sent: 'Sent',
  archive: 'Archive',
  junk: 'Junk',
  trash: 'Trash',
});

export type Role = keyof typeof roleNames;
const roles: Role[] = ['inbox', 'drafts', 'sent', 'archive', 'junk', 'trash'];

export const mailboxes = signal<Mailbox[]>([]);

export const roleOf = (mailbox?: Mailbox) => roles.find(role => role === mailbox?.role);
export const mailboxByRole = (role: Role) => mailboxes.value.find(m => m.role === role);
export const mailboxById = (id?: string | null) => mailboxes.value.find(m => m.id === id);

/** The name in the user's language. */
export const mailboxName = (mailbox: Mailbox) => (roleOf(mailbox) ? roleNames[roleOf(mailbox)!] : mailbox.name);

/** A mailbox and those above it, from the top down. */
export const lineage = (mailbox?: Mailbox): Mailbox[] => (mailbox ? [...lineage(mailboxById(mailbox.parentId)), mailbox] : []);

export const mailboxLabel = (mailbox: Mailbox) => lineage(mailbox).map(mailboxName).join('/');

/** All mailboxes in the order in which they are shown: each before its children, those with a role first. */
export const mailboxTree = computed(() => {
  const { compare } = new Intl.Collator(locale.value, { numeric: true });
  const rank = (m: Mailbox) => (roleOf(m) ? roles.indexOf(roleOf(m)!) : roles.length);
  const sorted = mailboxes.value.toSorted((a, b) => rank(a) - rank(b) || compare(a.name, b.name));
  const below = (parentId: string | null): Mailbox[] => sorted.filter(m => m.parentId === parentId).flatMap(m => [m, ...below(m.id)]);
  return below(null);
});

let asked = 0;
let shown = 0;

export async function loadMailboxes() {
  const turn = ++asked;
  const list = await get<Mailbox>('Mailbox', { properties: ['name', 'parentId', 'role', 'totalEmails', 'unreadEmails'] });
  if (turn < shown) return;
  shown = turn;
  mailboxes.value = list;
}

/** Makes a mailbox. One that is there afterwards is as good, since the request may have been repeated. */
export async function createMailbox(name: string, parentId: string | null, role: Role | null = null): Promise<Mailbox> {
  const outcome = await set('Mailbox', { create: { new: { name, parentId, role, isSubscribed: true } } }).catch(error => error);
  await loadMailboxes();
  const made = mailboxById(outcome.created?.new.id) ?? (role && mailboxByRole(role)) ?? mailboxes.value.find(m => m.name === name && m.parentId === parentId);
  if (!made) throw outcome;
  return made;
}

/** The mailbox of a role, which is made if the account has none. */
export const needMailbox = async (role: Role) => mailboxByRole(role) ?? createMailbox(role[0].toUpperCase() + role.slice(1), null, role);
