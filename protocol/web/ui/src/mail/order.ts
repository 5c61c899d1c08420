// The sort order of each list.
import { remembered } from '../core/preferences';

export type Order = 'newest' | 'oldest' | 'from' | 'to' | 'subject' | 'size' | 'unread';

/** The order of each folder that the user has sorted, by its id, and of "starred" and "search". */
export const orders = remembered<Record<string, Order>>('orders', {});

/** Returns the sort argument of Email/query (RFC 8621 §4.4.2). */
export function comparators(order: Order = 'newest'): { property: string; isAscending?: boolean; keyword?: string }[] {
  const byDate = { property: 'receivedAt', isAscending: order === 'oldest' };
  if (order === 'newest' || order === 'oldest') return [byDate];
  if (order === 'unread') return [{ property: 'hasKeyword', keyword: '$seen' }, byDate];
  return [{ property: order, isAscending: order !== 'size' }, byDate];
}

/**
 * Puts a conversation back before the one that followed it. When unread mail comes first, reading a
 * conversation would otherwise move it far down, and "next" would skip the other unread ones.
 */
export function keepInPlace<R extends { threadId: string }>(before: R[], rows: R[], threadId?: string): R[] {
  const was = before.findIndex(row => row.threadId === threadId);
  const others = rows.filter(row => row.threadId !== threadId);
  const at = was < 0 ? -1 : others.findIndex(row => row.threadId === before[was + 1]?.threadId);
  return at < 0 ? rows : others.toSpliced(at, 0, rows.find(row => row.threadId === threadId) ?? before[was]);
}
