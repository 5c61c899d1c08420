// Forwarding messages as attachments. The server copies each stored message into the new one.
import { size } from '../core/format';
import { JmapError } from '../core/jmap';
import { type ConversationAction, compose, type Writing } from '../core/parts';
import type { Email } from '../core/types';
import { idsOf } from '../mail/actions';
import { getEmails } from '../mail/rows';
import { forwardedSubject } from '../write/begin';
import { totalSize } from '../write/content';
import { maxBytes, maxFiles } from '../write/files';
import { t as writeWords } from '../write/words';
import { uniqueNames } from './names';
import { t } from './words';

async function withAttached(ids: string[]): Promise<Writing> {
  if (ids.length > maxFiles) throw new Error(writeWords.tooManyFiles(maxFiles));
  const emails = await getEmails<Email>(ids, ['blobId', 'size', 'subject', 'threadId']);
  if (!emails.length) throw new JmapError({ type: 'notFound' });
  const names = uniqueNames(emails.map(({ subject }) => `${subject?.trim() || 'message'}.eml`));
  const files = emails.map(({ blobId, size }, i) => ({
    key: blobId,
    blobId,
    size,
    name: names[i],
    type: 'message/rfc822',
  }));
  const excess = files.find((_, i) => totalSize(files.slice(0, i + 1)) > maxBytes());
  if (excess) throw new Error(writeWords.tooLarge(excess.name, size(maxBytes())));
  const oneThread = emails.every(({ threadId }) => threadId === emails[0].threadId);
  return {
    mode: 'new',
    files,
    forwards: ids,
    subject: forwardedSubject(oneThread ? emails[0].subject : t.forwardedMessages(emails.length)),
  };
}

const icon = 'attach';

/** For the menu of one message. */
export const forwardItem = (id: string) =>
  ({ icon, label: t.forward, run: () => compose(withAttached([id])) }) as const;

export const forwardAction: ConversationAction = {
  icon,
  label: () => t.forward,
  run: target => compose(idsOf(target, emails => emails.filter(email => !email.keywords.$draft)).then(withAttached)),
  offered: ({ allBut, conversations }) =>
    !!allBut || conversations.some(({ emails }) => emails.some(email => !email.keywords.$draft)),
};
