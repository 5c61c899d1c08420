import { words } from '../../core/words';

export const t = words('admin.trace', {
  trace: 'Message trace',
  earlier: 'Earlier events not shown:',
  system: 'the mail system',
  somebody: 'the recipients',
  accepted: 'Received from {1} ({2}).',
  addressed: 'Recipients: {1}.',
  submitted: 'Submitted by the account {1}.',
  came: 'Connection from {1}, not encrypted.',
  cameEncrypted: 'Connection from {1}, encrypted ({2}).',
  checks: 'Filtering:',
  placed: 'Delivered to {1} of {2}.',
  notPlaced: 'Could not be delivered to {1} of {2}:',
  answered: '{1} replied:',
  at: 'Connection to {1}:',
  by: 'By',
  attempt: 'attempt',
  related: 'Related message',
});

export const folders: Record<string, string> = words('admin.trace.folders', {
  INBOX: 'the Inbox',
  Junk: 'Junk',
  Trash: 'Trash',
});

/** By the kind of an event, or by the queue that a message enters. The argument is the recipient. */
export const sentences: Record<string, string | ((recipient: string) => string)> = words('admin.trace.events', {
  delivered: 'Delivered to {1}.',
  queued: 'Queued for {1}.',
  deferred: 'Delivery to {1} was deferred and will be retried.',
  failed: 'Delivery to {1} failed.',
  discarded: 'Discarded for {1}.',
  routed: 'Filtering completed for {1}.',
  held: 'Held for {1}.',
  released: 'Released for {1}.',
  retried: 'Retry requested for {1}.',
  bounced: 'Bounced instead of being delivered to {1}.',
  deleted: 'Deleted before delivery to {1}.',
  noticed: 'Delivery status notification about {1} sent to the sender.',
  handed: 'Another node took over delivery to {1}.',
  resent: 'The same message was received again. No duplicate was delivered.',
  rule: 'Processed by the filters of {1}.',
  kept: 'Kept in the mailbox.',
  in: 'Queued for filtering before delivery to {1}.',
  local: 'Queued for local delivery to {1}.',
  remote: 'Queued for remote delivery to {1}.',
});
