// The queue as the API gives it: in pieces, each of which names the place of the next and may be empty.
import { read } from '../kit';
import type { Trace } from '../trace/Story';

export interface Place {
  message: number;
  number: number;
}

export interface Filter {
  ids?: string[];
  queue?: string;
  sender?: string;
  recipient?: string;
  account?: string;
  owner?: string;
  reason?: string;
  older_than_ms?: number;
  held?: boolean;
  quarantined?: boolean;
}

/** One recipient that a message waits for. */
export interface Entry extends Place {
  queue_id: string;
  queue: 'in' | 'local' | 'remote';
  sender: string;
  recipient: string;
  since: string;
  next: string;
  trying?: boolean;
  held?: boolean;
  held_by?: string;
  quarantined?: boolean;
  notice?: string;
  code?: number;
  reason?: string;
  peer?: string;
}

/** The answer of "queue.show". */
export interface Shown {
  messages: { sender: string; from?: string; subject?: string; bytes: number; account?: string; entries: Entry[] }[];
  trace?: Trace;
}

export async function* pieces<T>(method: string, request: object, call = read, from?: Place) {
  do {
    const piece: T & { next?: Place } = await call(method, { ...request, from });
    yield piece;
    from = piece.next;
  } while (from);
}

const pageEntries = 25;

export async function readPage(filter: Filter, from?: Place): Promise<{ entries: Entry[]; next?: Place }> {
  const entries: Entry[] = [];
  for await (const piece of pieces<{ entries: Entry[] }>('queue.list', { filter, limit: pageEntries + 1 }, read, from)) {
    if (entries.push(...piece.entries) > pageEntries) break;
  }
  const next = entries[pageEntries];
  return { entries: entries.slice(0, pageEntries), next: next && { message: next.message, number: next.number } };
}

/** `last` is the newest of the messages. */
export async function count(filter: Filter) {
  const sum = { entries: 0, messages: 0, last: 0 };
  for await (const piece of pieces<typeof sum & { first: number }>('queue.count', { filter })) {
    if (!piece.entries) continue;
    sum.entries += piece.entries;
    sum.messages += piece.messages - Number(piece.first === sum.last);
    sum.last = piece.last;
  }
  return sum;
}
