import { words } from '../../core/words';

export const t = words('admin.shared', {
  title: 'Shared mailboxes',
  add: 'Add shared mailbox',
  empty:
    'No shared mailboxes yet. A shared mailbox is an address, such as sales@, that a team reads and answers together.',
  nameHint: 'Members see this name in their folder list.',
  members: 'Members',
  noMembers: 'No members yet. Nobody can read this mailbox.',
  addMember: 'Add member',
  member: 'Account or group',
  access: 'Access',
  read: 'Read',
  write: 'Read, flag, move and delete',
  all: 'Full access, including folders and sharing',
  someFolders: 'Some folders only',
  denied: 'Restricted',
  sending: 'Sending',
  sendingHint:
    'With Send on behalf, recipients also see which member wrote. Sent mail is copied to the mailbox’s Sent folder.',
  cannotSend: 'Cannot send',
  sendAs: 'Send as',
  sendOnBehalf: 'Send on behalf',
  removal: 'This member will no longer be able to read this mailbox or send from it. No mail is deleted.',
  account: 'Quota and account settings',
  missing: 'There is no shared mailbox with this address.',
});
