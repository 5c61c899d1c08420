// Shared mailboxes and their members, as they follow from the entries of share.list.
import type { Share } from '../api.gen';
import { me, ofAll } from '../kit';

export interface Member {
  who: string;
  /** The member's entry for the inbox. It is missing if only other folders are shared. */
  inbox?: Share;
}

export interface SharedMailbox {
  address: string;
  name: string;
  members: Member[];
}

/** A domain administrator also gets the entries of other domains that name their accounts. */
const managed = (address: string) => ofAll() || !!me.value?.domains?.includes(address.split('@').at(-1) ?? '');

export function sharedMailboxes(shares: Share[]): SharedMailbox[] {
  const found = new Map<string, SharedMailbox>();
  for (const share of shares) {
    const [, address = '', folder] = /^([^@]*@[^/]*)\/?(.*)$/.exec(share.mailbox) ?? [];
    if (!share.shared_name || !managed(address)) continue;
    const mailbox = found.get(address) ?? { address, name: share.shared_name, members: [] };
    found.set(address, mailbox);
    if (!share.who) continue;
    const member = mailbox.members.find(({ who }) => who === share.who) ?? { who: share.who };
    if (!mailbox.members.includes(member)) mailbox.members.push(member);
    if (folder === 'INBOX') member.inbox = share;
  }
  return [...found.values()].sort((a, b) => a.name.localeCompare(b.name));
}
