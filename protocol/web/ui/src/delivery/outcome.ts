// The deliveryStatus of a recipient (RFC 8621 §7) in plain words.
import { words } from '../core/words';

export interface DeliveryStatus {
  smtpReply: string;
  delivered: 'queued' | 'yes' | 'no' | 'unknown';
}

/** The worst state first. */
export const stateNames = words('delivery.states', {
  failed: 'Not delivered',
  delayed: 'Delayed',
  waiting: 'Waiting to be sent',
  sent: 'Sent',
  accepted: 'Accepted by the remote server',
  delivered: 'Delivered',
});

export type State = keyof typeof stateNames;

const reasons = words('delivery.reasons', {
  noUser: 'The address does not exist.',
  noDomain: 'No mail server was found for the domain.',
  full: 'The recipient’s mailbox is full.',
  disabled: 'The recipient’s mailbox is disabled.',
  tooLarge: 'The message is too large.',
  expired: 'The message could not be delivered in time.',
  unreachable: 'The recipient’s mail server could not be reached.',
  policy: 'A spam or security check did not accept the message.',
  retrying: 'Delivery will be retried automatically.',
  unconfirmed: 'Delivery to the mailbox is not confirmed.',
});

/** By the subject and detail of an enhanced status code (RFC 3463). */
const reasonByCode: [RegExp, keyof typeof reasons][] = [
  [/^1\.[136]$/, 'noUser'],
  [/^(1\.2|1\.10|4\.4)$/, 'noDomain'],
  [/^2\.2$/, 'full'],
  [/^2\.1$/, 'disabled'],
  [/^(2\.3|3\.4)$/, 'tooLarge'],
  [/^4\.7$/, 'expired'],
  [/^4\.[123]$/, 'unreachable'],
  [/^7\./, 'policy'],
];

export interface Outcome {
  state: State;
  explanation?: string;
  /** The server's own words, for a delay or a failure. */
  reply?: string;
}

/** The server gives this reply when it has no answer from anyone: for a group, or after the trace has expired. */
const noAnswer = '250 2.0.0 Relayed';

export function outcomeOf({ delivered, smtpReply }: DeliveryStatus): Outcome {
  if (delivered === 'yes') return { state: 'delivered' };
  if (delivered === 'unknown')
    return { state: smtpReply === noAnswer ? 'sent' : 'accepted', explanation: reasons.unconfirmed };
  if (delivered === 'queued' && smtpReply.startsWith('2')) return { state: 'waiting' };
  const code = /^\d{3} \d\.(\d+\.\d+)/.exec(smtpReply)?.[1] ?? '';
  const reason = reasonByCode.filter(([pattern]) => pattern.test(code)).map(([, key]) => reasons[key]);
  if (delivered === 'no') return { state: 'failed', explanation: reason[0], reply: smtpReply };
  return { state: 'delayed', explanation: [...reason, reasons.retrying].join(' '), reply: smtpReply };
}
