// The user's decisions about senders: see package queue/filter/senders.
import { call } from '../core/jmap';
import { mailboxById } from '../core/mailboxes';
import type { EmailState } from '../core/types';

export type Choice = 'allow' | 'block';

export interface Decision {
  id: string;
  address: string;
  /** For mail that proves its From address, and for all other mail. */
  verified: Choice | '';
  unverified: Choice | '';
  decidedAt: string;
}

/** Lists the decisions, newest first: all of them, or the one about `address`. */
export const listDecisions = async (address?: string) =>
  (await call<{ list: Decision[] }>('SenderDecision/list', { address })).list;

export const isInJunk = (email: EmailState) =>
  Object.keys(email.mailboxIds).some(id => mailboxById(id)?.role === 'junk');
