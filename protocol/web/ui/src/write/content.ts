// What is being written, as plain data, and how it becomes an Email (RFC 8621 §4.6).
import type { Address, Attachment } from '../core/types';
import { delegationOf, identityFor, type Identity } from '../identities/identities';
import { distinct, parseAddresses, percentDecode } from './addresses';
import { outgoing } from './clean';
import { htmlToText, inert } from './text';

export const addressFields = ['to', 'cc', 'bcc'] as const;
export type AddressField = (typeof addressFields)[number];

export interface Content extends Record<AddressField, Address[]> {
  /** The same in all saved versions of a draft, which are found by it. */
  messageId: string;
  identityId: string;
  from: Address;
  replyTo: Address[] | null;
  /** What stands in each field behind its finished addresses. */
  typed: Partial<Record<AddressField, string>>;
  subject: string;
  /** Whether the body is plain text rather than the editor's HTML. */
  plain: boolean;
  body: string;
  files: Attachment[];
  /** Whether a read receipt is requested. */
  receipt?: boolean;
  inReplyTo?: string[] | null;
  references?: string[] | null;
  /** The email that gets a keyword when this one is sent, unless it has that already. */
  mark?: { id: string; keyword: '$answered' | '$forwarded' };
  /** The id of the email that this one replies to. */
  answers?: string;
}

export type { Attachment };

export const receiptProperty = 'header:Disposition-Notification-To:asAddresses';

export const newMessageId = (from: Address) => `${crypto.randomUUID()}@${/@([\w.-]+)$/.exec(from.email)?.[1] ?? location.hostname}`;

export const sender = ({ id, name, email, replyTo }: Identity) => ({ identityId: id, from: { name: name || null, email }, replyTo });

export function blank(identity: Identity): Content {
  return { ...sender(identity), messageId: newMessageId(identity), to: [], cc: [], bcc: [], typed: {}, subject: '', plain: false, body: '', files: [] };
}

/** The part of the content that the address fields edit. */
export type Addressed = Pick<Content, AddressField | 'typed'>;

export const addressesIn = (content: Addressed, field: AddressField) => distinct([...content[field], ...parseAddresses(content.typed[field] ?? '')]);

export const recipients = (content: Content) => distinct(addressFields.flatMap(field => addressesIn(content, field)));

export const ownImages = (root: ParentNode) => [...root.querySelectorAll<HTMLImageElement>('img[data-source^="cid:" i]')];

/** RFC 2392 §2. */
export const cidOf = (image: HTMLElement) => percentDecode(image.dataset.source!.slice('cid:'.length));

/** The files without the images that were deleted from the text. Those are kept, as the deleting can be undone. */
export function filesInUse({ files, body }: Content): Attachment[] {
  const shown = files.some(file => file.cid) ? ownImages(inert(body)).map(cidOf) : [];
  return files.filter(file => !file.cid || shown.includes(file.cid));
}

export const totalSize = (files: Attachment[]) => files.reduce((sum, file) => sum + file.size, 0);

/** The header fields of the Email. Text is composed (NFC), since some Vietnamese keyboards type marks apart and some programs show them so. */
export function emailHeader(content: Content, date = new Date()) {
  const { messageId, from, replyTo, subject, inReplyTo, references } = content;
  // The server would add Sender too, but without the name.
  const sender = delegationOf(from)?.onBehalf ? [identityFor([])].map(({ name, email }) => ({ name: name || null, email })) : null;
  const receiptTo = content.receipt ? [from] : null;
  const lists = [...addressFields.map(field => [field, addressesIn(content, field)] as const), ...Object.entries({ sender, replyTo, inReplyTo, references, [receiptProperty]: receiptTo })];
  const filled = Object.fromEntries(lists.filter(([, list]) => list?.length));
  return { ...filled, messageId: [messageId], from: [from], subject: subject.normalize(), sentAt: localTime(date) };
}

export function emailBody({ plain, body }: Content, files: Attachment[]) {
  const attachments = files.map(({ blobId, name, type, charset, cid }) => ({ blobId, name, type, charset, cid, disposition: cid ? 'inline' : 'attachment' }));
  const textBody = [{ partId: 'text', type: 'text/plain' }];
  if (plain) return { attachments, textBody, bodyValues: { text: { value: body.normalize() } } };
  const html = outgoing(body.normalize()).innerHTML;
  const bodyValues = { text: { value: htmlToText(html) }, html: { value: `<!DOCTYPE html><html><body>${html}</body></html>` } };
  return { attachments, textBody, htmlBody: [{ partId: 'html', type: 'text/html' }], bodyValues };
}

/** RFC 5322 §3.3: the date tells the writer's own time. */
function localTime(date: Date): string {
  const offsetMs = -date.getTimezoneOffset() * 60_000;
  return new Date(+date + offsetMs).toISOString().slice(0, 19) + (offsetMs < 0 ? '-' : '+') + new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
}
