import type { ComponentChildren } from 'preact';
import { fullAddress, longDate } from '../core/format';
import type { Address, Email } from '../core/types';
import { t } from './words';

export function Header({ email, children }: { email: Email; children?: ComponentChildren }) {
  const list = (addresses: Address[] | null) => addresses?.map(fullAddress).join(', ');
  const date = email.sentAt ?? email.receivedAt;
  const fields = [[t.from, list(email.from)], [t.sentBy, list(email.sender)], [t.replyTo, list(email.replyTo)], [t.to, list(email.to)], ['Cc', list(email.cc)], ['Bcc', list(email.bcc)],
    [t.date, date && longDate(date)]];
  return <dl class="message-fields">{fields.map(([name, value]) => value && <><dt>{name}</dt><dd>{value}</dd></>)}{children}</dl>;
}
