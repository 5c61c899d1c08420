// Keeps folders and list up to date.
import { ownerOf } from '../core/ids';
import { loadMailboxes, mailboxById, mailboxByRole } from '../core/mailboxes';
import { onChange } from '../core/push';
import { go } from '../core/router';
import { t as folderWords } from '../folders/words';
import { announce, fail, toast } from '../kit/toast';
import { listing } from './listing';
import { t } from './words';

let loading = false;
let stale = false;

async function refreshFolders() {
  stale = true;
  if (loading) return;
  loading = true;
  while (stale) {
    stale = false;
    const before = mailboxByRole('inbox');
    const shown = listing.value?.view.mailboxId;
    await loadMailboxes().catch(fail);
    if (ownerOf(shown) && !mailboxById(shown) && listing.value?.view.problem) {
      go('mail', 'inbox');
      toast(folderWords.unshared);
    }
    const now = mailboxByRole('inbox');
    if (before && now && now.totalEmails > before.totalEmails && now.unreadEmails > before.unreadEmails) announce(t.newMail);
  }
  loading = false;
}

export function followNews() {
  onChange('Mailbox', refreshFolders);
  onChange('Email', () => listing.value?.refresh());
  refreshFolders();
}
