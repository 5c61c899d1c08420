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

interface Returns {
  /** Dates by email id. */
  returned: Record<string, string>;
}

const checked = 30;

export async function checkInbox(call: Call, before?: Known) {
  const folders = await call<{ list: { id: string; role: string; unreadEmails: number }[] }>('Mailbox/get', {
    properties: ['role', 'unreadEmails'],
  });
  const inbox = folders.list.find(folder => folder.role === 'inbox');
  if (!inbox) throw new Error('the account has no inbox');
  // Mail that returns from snooze arrives again. An account with that folder is on nodes that can snooze.
  const snoozes = folders.list.some(folder => folder.role === 'snoozed');
  const { returned } = snoozes ? await call<Returns>('Snooze/list', {}) : ({ returned: {} } as Returns);
  const arrivedAt = (email: Arrival) => returned[email.id] ?? email.receivedAt;
  const arrivalOf = (id: string) => (returned[id] ? `${id} ${returned[id]}` : id);
  const { ids } = await call<{ ids: string[] }>('Email/query', {
    filter: { inMailbox: inbox.id },
    sort: [{ property: snoozes ? 'returnedAt' : 'receivedAt', isAscending: false }],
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
    arrived: unread.filter(
      email => before && !before.ids.includes(arrivalOf(email.id)) && arrivedAt(email) >= before.floor,
    ),
    known: { ids: ids.map(arrivalOf), floor: list.length === checked ? arrivedAt(oldestFirst[0]) : '' },
  };
}
