// What the server has found out about a message: see packages ops/internal/phishing/mailcheck and deception.
import { loadCards } from '../contacts/cards';
import { isContact } from '../contacts/known';
import { call } from '../core/jmap';
import type { EmailSummary } from '../core/types';
import { isOwn } from '../mail/view';

export interface Warning {
  kind: 'unprovenInternal' | 'failed' | 'lookalike' | 'borrowedName' | 'replyTo' | 'link';
  /** A note is shown only in the details. */
  level: 'danger' | 'caution' | 'note';
  /** The address or host that is really involved, and what it passes for. The sender chose both. */
  actual: string;
  claimed?: string;
}

export interface AuthResult {
  value: string;
  domain: string;
}

export interface Check {
  external: boolean;
  verified: boolean;
  warnings: Warning[];
  arrival: {
    route: 'stored' | 'generated' | 'submitted' | 'received';
    tls: string;
    spf?: AuthResult;
    dkim?: AuthResult[];
    dmarc?: AuthResult;
  };
  unsubscribe: { mailto?: string; url?: string; oneClick: boolean };
  receipt: { to: string[]; unusual: boolean } | null;
  /** Set if the message is a read receipt. */
  disposition?: string;
}

/** Whether it is the user's own copy of a message that they wrote. */
export const isOwnCopy = (email: EmailSummary, check: Check) => isOwn(email) && check.arrival.route === 'stored';

export const banners = (check: Check) => check.warnings.filter(({ level }) => level !== 'note');

/** Adding an address to Contacts is how the user says that it is genuine. That does not excuse a forgery of it. */
function isExcused(warning: Warning, email: EmailSummary, check: Check) {
  if (warning.kind === 'replyTo') return isContact({ email: warning.actual });
  if (banners(check).some(({ kind }) => kind === 'failed' || kind === 'unprovenInternal')) return false;
  return isContact(email.from?.[0] ?? { email: '' }) && !(warning.kind === 'link' && warning.level === 'danger');
}

/** Returns null if the message could not be checked. It can be read regardless. */
export async function loadCheck(email: EmailSummary): Promise<Check | null> {
  const check = await call<Check>('MessageCheck/get', { emailId: email.id }).catch(() => null);
  if (!check || !banners(check).length) return check;
  if (isOwnCopy(email, check)) return { ...check, warnings: [] };
  await loadCards().catch(() => {}); // without the contacts, all warnings stay
  const lowered = (warning: Warning): Warning =>
    isExcused(warning, email, check) ? { ...warning, level: 'note' } : warning;
  return { ...check, warnings: check.warnings.map(lowered) };
}
