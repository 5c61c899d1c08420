// What the user's rights in shared folders allow. Controls ask here before they offer an action.
import { ownerOf } from '../core/ids';
import { JmapError } from '../core/jmap';
import { mailboxById, mailboxByRole, may, needMailbox, type Role } from '../core/mailboxes';
import type { EmailState, Mailbox, Right } from '../core/types';
import { fail } from '../kit/toast';
import type { Target } from '../mail/selection';

/** Tells the user that an action, asked for by a key or a gesture, is not allowed. */
export const refuse = () => fail(new JmapError({ type: 'forbidden' }));

/** Whether the user has a right in all folders of an email. */
export const permits = (email: Pick<EmailState, 'mailboxIds'>, right: Right) =>
  Object.keys(email.mailboxIds).every(id => may(mailboxById(id), right));

const foldersOf = ({ view, conversations }: Target) =>
  view.mailboxId ? [view.mailboxId] : conversations.flatMap(c => c.emails).flatMap(e => Object.keys(e.mailboxIds));

/** Whether the user has a right in all folders that an action on the target concerns. */
export const allows = (target: Target, right: Right) => foldersOf(target).every(id => may(mailboxById(id), right));

/**
 * The folder of a role for mail of the account that `near` belongs to, if the user can add to it.
 * Where the owner's Trash is not shared, deleted mail goes to the user's own, as in Outlook.
 */
export function folderFor(role: Role, near: string): Mailbox | undefined {
  const folder = mailboxByRole(role, near);
  if (folder && may(folder, 'mayAddItems')) return folder;
  return role === 'trash' ? mailboxByRole(role) : undefined;
}

/** Like folderFor, for a move that `mayMove` has allowed. A missing folder of the user's is created. */
export const destination = async (role: Role, near?: string) => (near && folderFor(role, near)) || needMailbox(role);

/** Whether the target can be moved to a folder, or to the folder of a role in its own account. */
export function mayMove(target: Target, where?: Mailbox | Role): boolean {
  if (!allows(target, 'mayRemoveItems')) return false;
  if (typeof where !== 'string') return may(where, 'mayAddItems');
  return where === 'trash' || foldersOf(target).every(id => !ownerOf(id) || folderFor(where, id));
}
