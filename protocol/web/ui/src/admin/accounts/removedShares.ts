// A domain administrator's reset removes the account's access to mailboxes of other domains.
import { words } from '../../core/words';
import type { PasswordChanged } from '../api.gen';
import { toast } from '../kit';

const t = words('admin.accounts.shares', {
  removed: 'The account no longer has access to these shared folders: {1}',
});

export function showRemovedShares({ removed_shares: shares }: PasswordChanged) {
  if (shares?.length) toast(t.removed(shares.map(share => share.mailbox).join(', ')));
}
