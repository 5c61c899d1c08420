// Keeps folders and list up to date.
import { loadMailboxes, mailboxByRole } from '../core/mailboxes';
import { onChange } from '../core/push';
import { announce, fail } from '../kit/toast';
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
    await loadMailboxes().catch(fail);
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
