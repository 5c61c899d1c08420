// What buttons, keys and dragging do to conversations.
import { byOwner } from '../core/ids';
import { mailboxById, mailboxName, type Role } from '../core/mailboxes';
import { parts } from '../core/parts';
import { go } from '../core/router';
import type { EmailState, Mailbox } from '../core/types';
import { accountsOf } from '../folders/across';
import { pickFolder } from '../folders/Picker';
import { allows, destination, folderFor, mayMove, permits, refuse } from '../folders/rights';
import { confirm } from '../kit/Dialog';
import { fail } from '../kit/toast';
import { expunge, inTurn, patchEmails, type Patch } from './changes';
import { afterAction } from './layout';
import { listing, type Listing } from './listing';
import { allIds, type Member, type Row } from './rows';
import type { Target } from './selection';
import { isOwn, movedIn, openThreadId } from './view';
import { t } from './words';

export const roleIn = ({ view }: Target) => mailboxById(view.mailboxId)?.role;

const covers = ({ conversations, allBut }: Target, threadId: string) => !!allBut !== conversations.some(c => c.threadId === threadId);

export async function idsOf({ view, conversations, allBut }: Target, choose = (emails: Member[]) => movedIn(view, emails)): Promise<string[]> {
  if (!allBut) return conversations.flatMap(c => choose(c.emails)).map(email => email.id);
  const spared = new Set(conversations.flatMap(c => c.emails).map(email => email.id));
  return (await allIds(view.filter, accountsOf(view))).filter(id => !spared.has(id));
}

/** The list on the screen, if the target is of that. */
const listOf = (target: Target) => (listing.value?.view === target.view ? listing.value : undefined);

export function closeReader() {
  const list = listing.value!;
  go(...list.view.path);
  list.moveCursor(list.cursor.value.index);
}

/** Returns the nearest row below (1) or above (-1) the open conversation that `skip` does not reject. */
export function neighbour(list: Listing, by: number, skip?: (row: Row) => boolean): Row | undefined {
  const open = list.indexOf(openThreadId.value);
  // If the open conversation has left the list, the next one has taken its place under the cursor.
  let index = open < 0 ? list.cursor.value.index + Math.min(by, 0) : open + by;
  while (list.rowAt(index) && skip?.(list.rowAt(index)!)) index += by;
  return list.rowAt(index);
}

/** Returns the conversation to open when the target is gone. At the end of the list, that is the one on the other side. */
function successor(list: Listing, target: Target): Row | undefined {
  if (afterAction.value === 'list' || target.allBut) return undefined;
  const by = afterAction.value === 'previous' ? -1 : 1;
  const leaves = (row: Row) => covers(target, row.threadId);
  return neighbour(list, by, leaves) ?? neighbour(list, -by, leaves);
}

/** Takes the target off the screen while `work` moves it. */
export function leave(target: Target, work: Promise<unknown>) {
  const list = listOf(target);
  if (!list) return;
  list.selection.clear();
  const open = openThreadId.value;
  if (!open || covers(target, open)) {
    const next = open && successor(list, target);
    if (next) go(...list.view.path, next.threadId);
    else closeReader();
  }
  if (target.view.mailboxId && !target.allBut) list.edit(rows => rows.filter(row => !covers(target, row.threadId)), work);
}

/** Moves from one mailbox, or from all. Into and out of Junk it sets the keywords of RFC 8621 §4.1.1; throwing junk away says nothing. */
export function movePatch(email: EmailState, fromId: string | undefined, to: Mailbox): Patch {
  if (fromId && !email.mailboxIds[fromId]) return {};
  const from = fromId ? [fromId] : Object.keys(email.mailboxIds);
  const patch: Patch = { ...Object.fromEntries(from.map(id => [`mailboxIds/${id}`, null])), [`mailboxIds/${to.id}`]: true };
  if (to.role === 'junk') return { ...patch, 'keywords/$junk': true, 'keywords/$notjunk': null };
  if (to.role !== 'trash' && from.some(id => mailboxById(id)?.role === 'junk')) return { ...patch, 'keywords/$junk': null, 'keywords/$phishing': null, 'keywords/$notjunk': true };
  return patch;
}

export function move(target: Target, where: Mailbox | Role) {
  if (typeof where === 'string' ? where === roleIn(target) : where.id === target.view.mailboxId) return;
  if (!mayMove(target, where)) return refuse();
  const fromId = target.view.mailboxId;
  leave(target, inTurn(async () => {
    const ids = await idsOf(target);
    // Search results can be of several accounts. Each has its own Archive, Junk and Trash.
    const near = byOwner(ids, id => id).map(([id]) => id);
    const folders = typeof where === 'string' ? await Promise.all(near.map(id => destination(where, id))) : [where];
    const canceled = folders.some(({ role }) => role === 'trash') ? await parts.value?.unschedule(ids) : [];
    const patchFor = (email: EmailState) => {
      const to = typeof where === 'string' ? folderFor(where, email.id) : where;
      return to && (fromId || permits(email, 'mayRemoveItems')) ? movePatch(email, canceled?.includes(email.id) ? undefined : fromId, to) : {};
    };
    await patchEmails(ids, patchFor, n => t.moved(n, [...new Set(folders.map(mailboxName))].join(', ')));
  }));
}

/** Mail gets into Drafts only by writing, and into Snoozed only with a time to return. */
export const takesMoves = ({ role }: Mailbox) => role !== 'drafts' && role !== 'snoozed';

export async function moveByChoice(target: Target) {
  const to = await pickFolder(t.move, mailbox => mailbox.id !== target.view.mailboxId && takesMoves(mailbox) && mayMove(target, mailbox));
  if (to) move(target, to);
}

export const remove = (target: Target) => (roleIn(target) === 'trash' ? destroy(target) : move(target, 'trash'));

export async function destroy(target: Target) {
  if (!mayMove(target)) return refuse();
  const ids = await idsOf(target).catch(fail);
  if (!ids?.length || !(await confirm({ title: t.reallyDestroy(ids.length), text: t.noWayBack, action: t.destroy, danger: true }))) return;
  leave(target, inTurn(() => expunge(ids, target.view.mailboxId!)));
}

export const hasUnread = (emails: EmailState[]) => emails.some(email => !email.keywords.$seen && !email.keywords.$draft);
export const hasStar = (emails: EmailState[]) => emails.some(email => email.keywords.$flagged);

/** One email makes its conversation starred or unread, so only the newest is made so; the opposite is done to all. */
export function mark(target: Target, keyword: '$seen' | '$flagged', on: boolean) {
  const right = keyword === '$seen' ? 'maySetSeen' : 'maySetKeywords';
  if (!allows(target, right)) return;
  const newest = (emails: Member[]) => [movedIn(target.view, emails).at(-1) ?? emails.findLast(email => !isOwn(email)) ?? emails.at(-1)!];
  const choose = (keyword === '$flagged') === on ? newest : (emails: Member[]) => emails;
  const many = target.allBut || target.conversations.length > 1;
  const work = inTurn(async () => patchEmails(await idsOf(target, choose), email => (permits(email, right) ? { [`keywords/${keyword}`]: on || null } : {}), many ? t.marked : undefined));

  const list = listOf(target);
  if (list && keyword === '$seen' && !on && openThreadId.value && covers(target, openThreadId.value)) closeReader();
  const chosen = new Set(target.conversations.flatMap(c => choose(c.emails)).map(email => email.id));
  const marked = (row: Row) => ({ ...row, emails: row.emails.map(e => (chosen.has(e.id) ? { ...e, keywords: { ...e.keywords, [keyword]: on } } : e)) });
  if (!target.allBut) list?.edit(rows => rows.map(marked), work);
}

export const isStarred = (target: Target) => (target.allBut ? target.view.path[1] === 'starred' : target.conversations.every(c => hasStar(c.emails)));

export const toggleStar = (target: Target) => mark(target, '$flagged', !isStarred(target));
