import { words } from '../core/words';

export const t = words('receipts', {
  request: 'Request a read receipt',
  cancelRequest: 'Do not request a read receipt',
  requested: 'A read receipt is requested. Recipients can decline to send it.',
  asked: 'The sender asks for a read receipt, which would go to:',
  unusual: 'This differs from the address that sent the message.',
  send: 'Send receipt',
  decline: 'Do not send',
  sent: 'The read receipt was sent.',
  subject: 'Read: {1}',
  text: 'Your message to {1} with the subject “{2}” was opened on {3}.',
  receipt: 'Read receipt',
  displayed: 'The recipient opened your message. This does not prove that they read it.',
  deleted: 'The recipient deleted your message, possibly without reading it.',
  processed: 'The recipient’s mail system handled your message, possibly without showing it.',
  denied: 'The recipient did not confirm that they opened your message.',
});
