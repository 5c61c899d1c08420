import { words } from '../core/words';

export const t = words('quarantinePreview', {
  open: 'Preview',
  title: 'Preview of a quarantined message',
  warning:
    'This message may be dangerous, and its sender may be forged. Links, remote images and attachments are disabled.',
  subject: 'Subject',
  from: 'From',
  replyTo: 'Reply to',
  to: 'To',
  date: 'Date',
  body: 'Text of the message',
  noText: 'This message has no text.',
  truncated: 'This message is long and has been clipped.',
  attachments: 'Attachments',
  unnamed: 'Unnamed file',
  header: 'All header fields',
});
