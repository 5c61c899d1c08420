import { words } from '../core/words';

export const t = words('attachments', {
  previous: 'Previous attachment',
  next: 'Next attachment',
  position: '{1} of {2}',
  noPreview: 'This file cannot be previewed. You can download it instead.',
  shortened: 'The preview does not have all pages. Download the file to see the rest.',
  zoomIn: 'Zoom in',
  zoomOut: 'Zoom out',
  password: 'Password for this file',
  wrongPassword: 'The password is incorrect.',
  open: 'Open',
  downloadAll: 'Download all',
  zipping: 'Downloading {1} of {2}…',
  forward: 'Forward as attachment',
  forwardedMessages: '{1} messages',
});
