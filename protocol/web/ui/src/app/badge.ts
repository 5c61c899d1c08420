import { effect } from '@preact/signals';
import { mailboxByRole } from '../core/mailboxes';
import { titleCount } from '../shell/ScreenView';

/** Shows the number of unread messages in the inbox in the tab's title and on the installed app's icon. */
export function showUnreadCount() {
  effect(() => {
    const unread = mailboxByRole('inbox')?.unreadEmails;
    if (unread === undefined) return;
    titleCount.value = unread;
    navigator.setAppBadge?.(unread).catch(() => {}); // iOS refuses without the permission for notifications
  });
}
