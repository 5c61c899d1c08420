// Finds the mail that is new in the inbox. A push message has no content, so the service worker asks the server.
import type { Known } from './device';
import type { Call } from './subscription';

export interface Arrival {
  id: string;
  threadId: string;
  receivedAt: string;
  keywords: Record<string, boolean>;
  from: { name?: string | null; email?: string | null }[] | null;
  subject: string | null;
}

const checked = 30;

export async function checkInbox(call: Call, before?: Known) {
  const folders = await call<{ list: { id: string; role: string; unreadEmails: number }[] }>('Mailbox/get', {
    properties: ['role', 'unreadEmails'],
  });
  const inbox = folders.list.find(folder => folder.role === 'inbox');
  if (!inbox) throw new Error('the account has no inbox');
  const { ids } = await call<{ ids: string[] }>('Email/query', {
    filter: { inMailbox: inbox.id },
    sort: [{ property: 'receivedAt', isAscending: false }],
    limit: checked,
  });
  const { list } = await call<{ list: Arrival[] }>('Email/get', {
    ids,
    properties: ['threadId', 'receivedAt', 'keywords', 'from', 'subject'],
  });
  const oldestFirst = list.sort((a, b) => ids.indexOf(b.id) - ids.indexOf(a.id));
  const unread = oldestFirst.filter(email => !email.keywords.$seen && !email.keywords.$draft);
  return {
    unreadCount: inbox.unreadEmails,
    unread,
    arrived: unread.filter(email => before && !before.ids.includes(email.id) && email.receivedAt >= before.floor),
    known: { ids, floor: list.length === checked ? oldestFirst[0].receivedAt : '' },
  };
}
