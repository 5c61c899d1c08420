import { words } from '../../core/words';

export const t = words('admin.queue', {
  queue: 'Mail queue',
  quarantine: 'Quarantine',
  quarantineHint: 'Messages that filtering identified as harmful or deceptive. They are deleted after 30 days.',
  empty: 'The queue is empty.',
  nothingKept: 'No messages are in quarantine.',
  why: 'Summary by domain and reason',
  partial: 'The queue is large. This summary covers only the oldest messages.',
  waiting: 'Queued messages',
  message: 'Message',
  story: 'Delivery history',
  left: 'This message is no longer in the queue.',
  sender: 'Sender',
  from: 'From header',
  noSender: '(null sender)',
  recipient: 'Recipient',
  recipients: 'Recipients',
  findRecipient: 'Search by recipient',
  subject: 'Subject',
  size: 'Size',
  reason: 'Reason',
  since: 'Oldest',
  nextTry: 'Next attempt:',
  filters: 'More filters',
  account: 'Sending account',
  owner: 'Node',
  olderThan: 'Older than (hours)',
  heldBy: 'by {1}',
  heldAsStolen: 'automatically: the account may be compromised',
  heldWhenDue: 'automatically: the sender is no longer allowed to send this message',
  onlyHeld: 'Held messages only',
  allMatching: 'All matching messages',
  note: 'Reason (optional)',
  concerns: 'Messages: {1}. Recipients: {2}.',
  done: 'Processed: {1}.',
  skipped: 'Skipped (no longer queued or not applicable): {1}.',
  overrule: 'Filtering identified these messages as harmful or deceptive. They will be delivered anyway.',
});

export const states = words('admin.queue.states', {
  in: 'Filtering',
  local: 'Local delivery',
  remote: 'Remote delivery',
  held: 'Held',
  quarantined: 'Quarantined',
  trying: 'Sending',
  notice: 'Notifying sender',
});

export const actionNames = words('admin.queue.actions', {
  retry: 'Retry now',
  hold: 'Hold',
  release: 'Release',
  bounce: 'Bounce',
  delete: 'Delete',
});

export const consequences = words('admin.queue.consequences', {
  retry: 'Delivery is retried immediately.',
  hold: 'The messages stay in the queue until you release them.',
  release: 'Held messages are released for delivery.',
  bounce: 'The messages are not delivered, and their senders receive a bounce.',
  delete: 'The messages are deleted without notifying their senders. This cannot be undone.',
});
