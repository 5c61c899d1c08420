// A domain administrator's reset removes the account's access to mailboxes of other domains.
import { words } from '../../core/words';
import { toast } from '../kit';

const t = words({
  removed: [(names: string) => `The account no longer has access to these shared folders: ${names}`,
    (names: string) => `Tài khoản không còn quyền truy cập các thư mục được chia sẻ sau: ${names}`],
});

export interface Reset { removed_shares?: { mailbox: string }[] }

export function showRemovedShares({ removed_shares: shares }: Reset) {
  if (shares?.length) toast(t.removed(shares.map(share => share.mailbox).join(', ')));
}
