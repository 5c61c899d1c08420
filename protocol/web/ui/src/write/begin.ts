// What a message holds before the first key is pressed: new, as an answer, forwarded, or reopened.
import { longDate } from '../core/format';
import { bare, ownerOf, within } from '../core/ids';
import { batch, get, ref, sharedAccounts } from '../core/jmap';
import type { Writing } from '../core/parts';
import type { Address, BodyPart, Email, GetResult } from '../core/types';
import { delegationOf, identityFor, identityOf, loadIdentities, senderIdentity, sharedIdentity, type Identity } from '../identities/identities';
import { isOwn } from '../mail/view';
import { requestsReceipt } from '../receipts/saved';
import { distinct, formatAddress, parseMailto, sameAddress } from './addresses';
import { clean, cleanQuote, ownClasses } from './clean';
import { blank, cidOf, ownImages, type Attachment, type Content } from './content';
import { plainByDefault } from './preferences';
import { signatureBlock } from './signature';
import { escapeHTML, htmlToText, inert, textToHTML } from './text';
import { t } from './words';

const emptyLine = '<div><br></div>';
const maxReferences = 20;

export async function begin(writing: Writing): Promise<Content> {
  if (writing.mode === 'draft') return reopened(writing.email);
  const identity = writing.mode === 'new' ? freshIdentity(writing.forwards) : await answeringIdentity(writing.email);
  const content = { ...blank(identity), ...(writing.mode === 'new' ? fresh(writing, identity) : answer(writing.mode, writing.email, identity)) };
  // In a shared mailbox, a conversation often ends with a colleague's reply. Replying to that answers the same message again.
  if (content.answers && writing.mode !== 'new' && ownerOf(content.answers) && isOwn(writing.email) && keywordFor(writing.email) === '$answered') {
    Object.assign(content, await originOfDraft(writing.email));
  }
  content.bcc = distinct([...content.bcc, ...(identity.bcc ?? [])]);
  return plainByDefault.value && writing.mode !== 'forward' ? { ...content, plain: true, body: htmlToText(content.body), files: content.files.filter(file => !file.cid) } : content;
}

/** Emails that are all in one shared mailbox are forwarded from its address. */
function freshIdentity(forwards: string[] = []): Identity {
  const oneOwner = new Set(forwards.map(id => ownerOf(id))).size === 1;
  return (oneOwner && sharedIdentity(forwards[0])) || identityFor([]);
}

function fresh({ to, mailto = '', subject, files = [] }: Writing & { mode: 'new' }, identity: Identity): Partial<Content> {
  const link = parseMailto(mailto);
  return { ...link, to: to ?? link.to, subject: subject ?? link.subject, files, body: textToHTML(link.body) + signatureBlock(identity) };
}

/** The identity that wrote an email, or to which it came, be it by a list or as a blind copy. */
export async function answeringIdentity(email: Email): Promise<Identity> {
  if (ownerOf(email.id)) await loadIdentities(); // a permission to send may be new, or gone
  const shared = sharedIdentity(email.id);
  if (shared) return shared;
  const named = [email.from, email.to, email.cc, email.bcc].flatMap(list => list ?? []);
  if (named.some(identityOf)) return identityFor(named);
  const property = 'header:Received:all';
  const [trace] = await get<Record<string, string[]>>('Email', { ids: [email.id], properties: [property] });
  return identityFor((trace?.[property] ?? []).map(field => ({ email: /\sfor\s+<(.+?)>/.exec(field)?.[1] ?? '' })));
}

function answer(mode: Writing['mode'], email: Email, identity: Identity): Partial<Content> {
  const quote = cleanQuote(htmlOf(email));
  const files = filesOf(email, quote);
  const above = (quoted: string) => `${emptyLine}${signatureBlock(identity)}<div class="${ownClasses.quote}">${emptyLine}${quoted}</div>`;
  if (mode === 'forward') {
    const subject = forwardedSubject(email.subject);
    return { subject, references: threading(email).references, body: above(forwardedHeader(email) + quote), files, mark: markOf(email, '$forwarded') };
  }
  const attribution = escapeHTML(t.wrote(longDate(email.sentAt ?? email.receivedAt), listed(email.from)));
  return {
    ...replyRecipients(email, mode === 'replyAll'),
    ...threading(email),
    subject: 'Re: ' + (email.subject ?? '').normalize().replace(/^(\s*(re|trả lời)(\[\d+\])?\s*:)+\s*/i, ''),
    body: above(`<div>${attribution}</div><blockquote type="cite">${quote}</blockquote>`),
    files: files.filter(file => file.cid),
    mark: markOf(email, '$answered'),
    answers: email.id,
  };
}

export const forwardedSubject = (subject: string | null) => 'Fwd: ' + (subject ?? '').replace(/^(\s*fwd?\s*:)+\s*/i, '');

const markOf = (email: Email, keyword: '$answered' | '$forwarded') => (email.keywords[keyword] ? undefined : { id: email.id, keyword });

function replyRecipients(email: Email, all: boolean) {
  const shared = sharedIdentity(email.id);
  const isOurs = (address: Address) => identityOf(address) || (shared && sameAddress(shared, address));
  const others = (list: Address[] | null) => (list ?? []).filter(address => address.email && !isOurs(address));
  const author = (email.replyTo?.length ? email.replyTo : email.from) ?? [];
  // An answer to one's own message goes to those whom that went to. A web form that writes from and to the user names the customer in Reply-To.
  const to = distinct(email.from?.some(isOurs) && others(email.to).length ? others(email.to) : author);
  return { to, cc: all ? distinct([...others(email.to), ...others(email.cc)], to) : [] };
}

/** An id that a header field can hold. Another, taken from a malformed message, would keep the answer from being saved. */
const isId = (id: string) => /^[!-;=?-~]{1,250}$/.test(id);

/** RFC 5322 §3.6.4. Of a long chain the first and the latest are kept. */
export function threading({ messageId, inReplyTo, references }: Email) {
  const chain = [...(references ?? (inReplyTo?.length === 1 ? inReplyTo : [])), ...(messageId ?? [])].filter(isId);
  return { inReplyTo: messageId?.filter(isId), references: chain.filter((_, i) => i === 0 || i > chain.length - maxReferences) };
}

const listed = (addresses: Address[] | null) => (addresses ?? []).map(formatAddress).join(', ');

function forwardedHeader({ from, to, cc, subject, sentAt, receivedAt }: Email): string {
  const fields = [[t.from, listed(from)], [t.date, longDate(sentAt ?? receivedAt)], [t.subject, subject], [t.to, listed(to)], [t.cc, listed(cc)]];
  return textToHTML([`---------- ${t.forwarded} ----------`, ...fields.filter(([, value]) => value).map(field => field.join(': ')), ''].join('\n'));
}

const valueOf = (email: Email, part: BodyPart) => email.bodyValues[part.partId]?.value ?? '';

const htmlOf = (email: Email) =>
  email.htmlBody.map(part => (part.type === 'text/html' ? valueOf(email, part) : textToHTML(valueOf(email, part).trimEnd()))).join('');

function filesOf(email: Email, cleanHTML: string): Attachment[] {
  const shown = ownImages(inert(cleanHTML)).map(cidOf).filter(isId);
  // Apple Mail puts pictures between parts of text, where they are no attachments.
  const parts = new Map([...email.attachments, ...email.htmlBody.filter(part => !part.type.startsWith('text/'))].map(part => [part.partId, part]));
  return [...parts.values()].map(({ blobId, name, type, size, charset, cid }) => ({
    key: blobId, blobId, type, size, name: name?.slice(-200) || nameFor(type),
    // "us-ascii" is also what the server says of a file that names no charset.
    charset: charset !== 'us-ascii' && /^[\w-]+$/.test(charset ?? '') ? charset : null,
    cid: cid && shown.includes(cid) ? cid : undefined,
  }));
}

export const nameFor = (type: string) => ({ 'message/rfc822': 'message.eml', 'text/calendar': 'invite.ics' })[type] ?? type.replace('/', '.');

async function reopened(email: Email): Promise<Content> {
  const content = blank(email.from?.map(senderIdentity).find(Boolean) ?? identityFor([]));
  const plain = !email.htmlBody.some(part => part.type === 'text/html');
  const holder = inert('');
  holder.append(clean(htmlOf(email)));
  const body = plain ? email.textBody.map(part => valueOf(email, part)).join('\n') : holder.innerHTML;
  // The server keeps what is not yet an address in quotes.
  const [to, cc, bcc] = [email.to, email.cc, email.bcc].map(list => (list ?? []).map(each => ({ ...each, email: each.email.replace(/^"(.*)"@?$/, '$1') })));
  return {
    ...content, to, cc, bcc, plain, body, messageId: email.messageId?.find(isId) ?? content.messageId, subject: email.subject ?? '', replyTo: email.replyTo,
    inReplyTo: email.inReplyTo, references: email.references, files: filesOf(email, holder.innerHTML), ...(await originOfDraft(email)),
    receipt: await requestsReceipt(email),
  };
}

const parentOf = (email: Email) => email.inReplyTo?.[0] ?? email.references?.at(-1);

/** A draft that refers to an email without being in reply to it forwards it. */
const keywordFor = (draft: Email) => (draft.inReplyTo && !/^fwd?:/i.test(draft.subject ?? '') ? '$answered' : '$forwarded');

/** The email that a draft answers or forwards, and the emails of the thread. */
async function originalOf(draft: Email): Promise<{ original?: Email; thread: Email[] }> {
  const parent = parentOf(draft);
  if (!parent) return { thread: [] };
  // A thread has the same id in all accounts. The account that the draft is from comes first.
  for (const owner of new Set([ownerOf(draft.id) ?? draft.from?.map(delegationOf)[0]?.id, undefined, ...sharedAccounts()])) {
    const results = await batch<[unknown, GetResult<Email>]>([
      ['Thread/get', { ids: [within(bare(draft.threadId), owner)] }],
      ['Email/get', { '#ids': ref(0, 'Thread/get', '/list/*/emailIds'), properties: ['messageId', 'keywords', 'inReplyTo', 'references', 'subject'] }],
    ]).catch(() => undefined); // A conversation that is too long to get must not keep the draft shut.
    const thread = results?.[1].list ?? [];
    const original = thread.find(email => email.messageId?.includes(parent));
    if (original) return { original, thread };
  }
  return { thread: [] };
}

type Origin = Pick<Content, 'mark' | 'answers'>;

async function originOfDraft(draft: Email): Promise<Origin> {
  const { original } = await originalOf(draft);
  const keyword = keywordFor(draft);
  return original ? { mark: markOf(original, keyword), answers: keyword === '$answered' ? original.id : undefined } : {};
}

/** What to clear when a scheduled message becomes a draft again. The keyword stays if another message also answers or forwards the original. */
export async function markToUndo(draft: Email): Promise<Origin> {
  const { original, thread } = await originalOf(draft);
  if (!original) return {};
  const keyword = keywordFor(draft);
  const alike = (email: Email) => !email.keywords.$draft && parentOf(email) === parentOf(draft) && keywordFor(email) === keyword;
  return { mark: thread.some(alike) ? undefined : { id: original.id, keyword }, answers: keyword === '$answered' ? original.id : undefined };
}
