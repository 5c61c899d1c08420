// Which mail the address asks for.
import { computed } from '@preact/signals';
import { allMailboxes, mailboxById, mailboxes, mailboxName } from '../core/mailboxes';
import { route } from '../core/router';
import type { EmailState } from '../core/types';
import { all, NotLoaded, parseSearch, type Filter } from '../search/parse';
import { orders, type Order } from './order';
import { t } from './words';

export interface View {
  /** The address of the list; a thread's id may follow. */
  path: [kind: string, which: string];
  filter: Filter;
  /** The one folder that is looked at, if it is one. */
  mailboxId?: string;
  /** Junk and Trash, unless they are looked at. */
  hidden: string[];
  /** By default the newest come first. */
  order?: Order;
  /** Why nothing can be listed. */
  problem?: string;
  /** The problem ends by itself. */
  waiting?: boolean;
}

export const showsMail = computed(() => ['mail', 'unread', 'search'].includes(route.value[0] || 'mail'));
export const openThreadId = computed(() => (showsMail.value ? route.value[2] : undefined));

function describe(kind: string, which: string): View {
  const path: View['path'] = [kind, which];
  const bins = allMailboxes.value.filter(m => m.role === 'junk' || m.role === 'trash').map(m => m.id);
  try {
    const { filter, mailboxId, namesPlace } = kind === 'search' ? parseSearch(which) : which === 'starred' ? parseSearch('is:starred') : folder(which);
    const conditions = [filter];
    if (!namesPlace && bins.length) conditions.push({ inMailboxOtherThan: bins });
    if (kind === 'unread') conditions.push({ notKeyword: '$seen' });
    return { path, filter: all(conditions), mailboxId, hidden: namesPlace && !mailboxId ? [] : bins.filter(id => id !== mailboxId) };
  } catch (error) {
    return { path, filter: {}, hidden: bins, problem: (error as Error).message, waiting: error instanceof NotLoaded };
  }
}

function folder(idOrRole: string) {
  const mailboxId = (mailboxById(idOrRole) ?? mailboxes.value.find(m => m.role === idOrRole))?.id;
  if (!mailboxId) throw new Error(t.noFolder);
  return { filter: { inMailbox: mailboxId } as Filter, mailboxId, namesPlace: true };
}

/** Returns the key of a view in `orders`. All searches share one order. */
export const orderKey = ({ path, mailboxId }: View) => (path[0] === 'search' ? 'search' : (mailboxId ?? path[1]));

const sorted = (view: View): View => ({ ...view, order: orders.value[orderKey(view)] });

// By way of text, so that the view stays the same object while only counters or the open thread change.
const described = computed(() =>
  JSON.stringify(showsMail.value && mailboxes.value.length ? sorted(describe(route.value[0] || 'mail', route.value[1] || 'inbox')) : null));
export const view = computed<View | null>(() => JSON.parse(described.value));

export function titleOf({ path, mailboxId, problem }: View): string {
  const mailbox = mailboxById(mailboxId);
  return path[0] === 'search' ? t.results : mailbox ? mailboxName(mailbox) : (problem ?? t.starred);
}

const orAll = <E>(emails: E[], wanted: (email: E) => unknown) => (emails.some(wanted) ? emails.filter(wanted) : emails);

/** Whether it was written in its account. The From field would not tell: anybody can put the user's address there. */
export const isOwn = (email: EmailState) => Object.keys(email.mailboxIds).some(id => ['sent', 'drafts'].includes(mailboxById(id)?.role ?? ''));

/** The emails of a thread that a view shows. */
export const shownIn = <E extends EmailState>({ hidden }: View, thread: E[]) => orAll(thread, e => Object.keys(e.mailboxIds).some(id => !hidden.includes(id)));

/** The emails of a conversation that go along when it is moved or deleted. One's own answers stay in Sent. */
export const movedIn = <E extends EmailState>({ mailboxId }: View, shown: E[]) =>
  mailboxId ? shown.filter(e => e.mailboxIds[mailboxId]) : orAll(shown, e => !isOwn(e));
