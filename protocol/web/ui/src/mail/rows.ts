// Asks the server for rows of a list.
import { batch, call, get, JmapError, limit, ref, type Call } from '../core/jmap';
import { mailboxByRole } from '../core/mailboxes';
import type { EmailSummary, GetResult, QueryResult, Thread } from '../core/types';
import { accountsOf, queryAcross } from '../folders/across';
import type { Filter } from '../search/parse';
import { comparators } from './order';
import { shownIn, type View } from './view';

export type Member = Pick<EmailSummary, 'id' | 'threadId' | 'mailboxIds' | 'keywords' | 'from' | 'hasAttachment'>;

export interface Conversation {
  threadId: string;
  /** The oldest first. */
  emails: Member[];
}

export interface Row extends Conversation {
  /** The first email that the filter finds, in the view's order. It has a size if the view is sorted by size. */
  hit: EmailSummary & { size?: number };
  snippet?: Snippet;
}

interface Snippet {
  emailId: string;
  subject: string | null;
  preview: string | null;
}

/** Rows that follow each other in a list. */
export interface Slice {
  position: number;
  total: number;
  rows: Row[];
}

const memberProperties = ['threadId', 'mailboxIds', 'keywords', 'from', 'hasAttachment'];
export const summaryProperties = [...memberProperties, 'to', 'subject', 'receivedAt', 'preview'];

export const chunkSize = () => Math.min(500, limit('maxObjectsInGet'), limit('maxObjectsInSet'));

/**
 * The server reads the body for the preview and the attachments of a few kinds of messages, such as
 * winmail.dat. If a body is unavailable, the list is still shown, without these two properties.
 */
async function despiteUnavailableBodies<T>(properties: string[], load: (properties: string[]) => Promise<T>): Promise<T> {
  try {
    return await load(properties);
  } catch (error) {
    if (!(error instanceof JmapError && error.type === 'bodyUnavailable')) throw error;
    return load(properties.filter(property => property !== 'preview' && property !== 'hasAttachment'));
  }
}

/** Any number of emails, in the order of `ids`, without those that have gone. */
export async function getEmails<E extends { id: string }>(ids: string[], properties: string[]): Promise<E[]> {
  const found = new Map<string, E>();
  for (let at = 0; at < ids.length; at += chunkSize()) {
    const emails = await despiteUnavailableBodies(properties, wanted => get<E>('Email', { ids: ids.slice(at, at + chunkSize()), properties: wanted }));
    for (const email of emails) found.set(email.id, email);
  }
  return ids.flatMap(id => found.get(id) ?? []);
}

/** Returns the emails of a thread, the oldest first. */
export async function loadThread(id: string) {
  const [thread] = await get<Thread>('Thread', { ids: [id] });
  return getEmails<EmailSummary>(thread?.emailIds ?? [], summaryProperties);
}

function fetchHits(view: View, position: number, count: number, properties: string[]) {
  const { filter } = view;
  const query = { filter, sort: comparators(view.order), collapseThreads: true, calculateTotal: true, position, limit: count };
  const accounts = accountsOf(view);
  if (accounts) return queryAcross(accounts, query, getEmails).then(found => describeHits(found, filter, properties));
  // Mail that has returned from snooze sorts by the time of its return. An account with that folder is on nodes that can do this.
  if (mailboxByRole('snoozed') && view.mailboxId === mailboxByRole('inbox')?.id) {
    query.sort = query.sort.map(by => (by.property === 'receivedAt' ? { ...by, property: 'returnedAt' } : by));
  }
  const hitIds = ref(0, 'Email/query', '/ids');
  const calls: Call[] = [
    ['Email/query', query],
    ['Email/get', { '#ids': hitIds, properties }],
    ['Thread/get', { '#ids': ref(1, 'Email/get', '/list/*/threadId') }],
  ];
  if (view.path[0] === 'search') calls.push(['SearchSnippet/get', { filter, '#emailIds': hitIds }]);
  return batch<Hits>(calls);
}

type Hits = [Pick<QueryResult, 'ids' | 'total'>, GetResult<EmailSummary>, GetResult<Thread>, GetResult<Snippet>?];

/** A reference cannot span accounts, so the hits of a search in several are loaded by their ids. */
async function describeHits(found: Hits[0], filter: Filter, properties: string[]): Promise<Hits> {
  const [hits, snippets] = await Promise.all([
    call<GetResult<EmailSummary>>('Email/get', { ids: found.ids, properties }),
    call<GetResult<Snippet>>('SearchSnippet/get', { emailIds: found.ids, filter }),
  ]);
  return [found, hits, await call<GetResult<Thread>>('Thread/get', { ids: hits.list.map(hit => hit.threadId) }), snippets];
}

export async function fetchRows(view: View, position: number, count: number): Promise<Slice> {
  const wanted = view.order === 'size' ? [...summaryProperties, 'size'] : summaryProperties;
  const [query, hits, threads, snippets] = await despiteUnavailableBodies(wanted, properties => fetchHits(view, position, count, properties));

  // Not by a reference: long threads have more emails than one call may get.
  const others = await getEmails<Member>(threads.list.flatMap(thread => thread.emailIds).filter(id => !query.ids.includes(id)), memberProperties);
  const members = new Map([...hits.list, ...others].map(email => [email.id, email]));
  const rows = query.ids.flatMap(id => hits.list.find(hit => hit.id === id) ?? []).map(hit => {
    const emailIds = threads.list.find(thread => thread.id === hit.threadId)?.emailIds ?? [hit.id];
    const emails = shownIn(view, emailIds.flatMap(id => members.get(id) ?? []));
    return { threadId: hit.threadId, hit, emails, snippet: snippets?.list.find(snippet => snippet.emailId === hit.id) };
  });
  return { position, total: query.total, rows };
}

/** The id of every email that a filter finds. They are asked for from the oldest on, so that new mail shifts nothing. */
export async function allIds(filter: Filter, accounts?: string[]): Promise<string[]> {
  if (!accounts) return allIdsOf({ filter });
  let ids: string[] = [];
  for (const accountId of accounts) ids = ids.concat(await allIdsOf({ filter, accountId }));
  return ids;
}

async function allIdsOf(query: object): Promise<string[]> {
  let ids: string[] = [];
  for (;;) {
    const found = await call<QueryResult>('Email/query', { ...query, sort: [{ property: 'receivedAt' }], position: ids.length, calculateTotal: true });
    ids = ids.concat(found.ids);
    if (!found.ids.length || ids.length >= found.total) return [...new Set(ids)];
  }
}
