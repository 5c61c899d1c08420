// Drafts on the server. An Email cannot change, so each save makes a version and destroys the former ones (ADR 0109).
import { batch, get, JmapError, ref, set, type Call } from '../core/jmap';
import { needMailbox, type Role } from '../core/mailboxes';
import type { Email, GetResult, SetResult } from '../core/types';

const maxVersions = 100;

/** Two calls, to stand first in a batch, of which the second gives the candidates for `idsWith`. */
function lookUp(messageId: string, filter: object): Call[] {
  return [
    ['Email/query', { filter: { ...filter, header: ['Message-ID', messageId] }, sort: [{ property: 'receivedAt', isAscending: false }], limit: maxVersions }],
    ['Email/get', { '#ids': ref(0, 'Email/query', '/ids'), properties: ['messageId'] }],
  ];
}

// The filter also finds a part of an id, and the ids of other programs' drafts can be short.
const idsWith = (messageId: string, { list }: GetResult<Email>) => list.filter(email => email.messageId?.[0] === messageId).map(email => email.id);

/** The emails with a Message-ID in the mailbox of a role, the newest first. */
export async function findVersions(messageId: string, role: Role = 'drafts', filter: object = {}): Promise<string[]> {
  const [, found] = await batch<[unknown, GetResult<Email>]>(lookUp(messageId, { ...filter, inMailbox: (await needMailbox(role)).id }));
  return idsWith(messageId, found);
}

/**
 * Saves a version, and tells which were there before it, among them any that a lost request made. They are looked for first, so that of two devices
 * that save at once at least one keeps its version.
 */
export async function createVersion(messageId: string, email: object): Promise<{ id: string; former: string[] }> {
  const drafts = (await needMailbox('drafts')).id;
  const [, found, result] = await batch<[unknown, GetResult<Email>, SetResult]>([
    ...lookUp(messageId, { inMailbox: drafts }),
    ['Email/set', { create: { draft: { ...email, mailboxIds: { [drafts]: true }, keywords: { $draft: true, $seen: true } } } }],
  ]);
  const id = result.created?.draft?.id ?? result.notCreated!.draft.existingId;
  if (!id) throw new JmapError(result.notCreated!.draft);
  return { id, former: idsWith(messageId, found).filter(other => other !== id) };
}

/** Destroys versions that were found in Drafts, and `known` wherever it lies, unless it has been sent from another device meanwhile. */
export async function destroyVersions(found: string[], known?: string) {
  const others = known && !found.includes(known) ? await get<Email>('Email', { ids: [known], properties: ['keywords', 'mailboxIds'] }) : [];
  const drafts = (await needMailbox('drafts')).id;
  const destroy = [...found, ...others.filter(email => email.keywords.$draft || email.mailboxIds[drafts]).map(email => email.id)];
  if (destroy.length) await set('Email', { destroy });
}

export const attachmentsOf = async (ids: string[]) => (await get<Email>('Email', { ids, properties: ['attachments'] })).flatMap(email => email.attachments);
