// The queue as the API gives it: in pieces, each of which names the place of the next and may be empty.
import type { QueueEntry, QueueFilterInput, QueuePlace } from '../api.gen';
import { read, type AnswerOf, type RequestOf } from '../kit';

export async function* pieces<M extends 'queue.act' | 'queue.count' | 'queue.list'>(method: M, request: RequestOf<M>, call = read, from?: QueuePlace) {
  do {
    const piece: AnswerOf<M> = await call(method, { ...request, from });
    yield piece;
    from = piece.next;
  } while (from);
}

const pageEntries = 25;

export async function readPage(filter: QueueFilterInput, from?: QueuePlace): Promise<{ entries: QueueEntry[]; next?: QueuePlace }> {
  const entries: QueueEntry[] = [];
  for await (const piece of pieces('queue.list', { filter, limit: pageEntries + 1 }, read, from)) {
    if (entries.push(...(piece.entries ?? [])) > pageEntries) break;
  }
  const next = entries[pageEntries];
  return { entries: entries.slice(0, pageEntries), next: next && { message: next.message, number: next.number } };
}

/** `last` is the newest of the messages. */
export async function count(filter: QueueFilterInput) {
  const sum = { entries: 0, messages: 0, last: 0 };
  for await (const piece of pieces('queue.count', { filter })) {
    if (!piece.entries) continue;
    sum.entries += piece.entries;
    sum.messages += piece.messages - Number(piece.first === sum.last);
    sum.last = piece.last;
  }
  return sum;
}
