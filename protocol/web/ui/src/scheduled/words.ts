import { words } from '../core/words';

export const t = words('scheduled', {
  title: 'Scheduled',
  schedule: 'Schedule send',
  scheduledFor: 'Send scheduled for {1}',
  none: 'No messages are scheduled.',
  explanation: 'Scheduled messages are sent even if you close this page.',
  cancel: 'Cancel send',
  canceled: 'Send canceled. The message is in Drafts.',
  canceledDeleted: 'Send canceled.',
  deleted: '(deleted message)',
  stillScheduled: 'The deleted message will still be sent: {1}.',
  tooLate: 'Too late to cancel: the message has already been sent.',
  passed: 'The chosen time has passed. Choose another time.',
});
