// Tells that a message in a shared folder has been answered: in the list, in the conversation and in the composer.
import './sharing.css';
import { longDate, nameOf, shortDate } from '../core/format';
import { ownerOf } from '../core/ids';
import type { MarkProps } from '../core/parts';
import type { EmailState } from '../core/types';
import { Icon } from '../kit/Icon';
import { isOwn } from '../mail/view';
import type { Content } from '../write/content';
import { type Answer, useAnswers } from './answers';
import { t } from './words';

const sentence = (answer: Answer) =>
  answer.isUser
    ? t.answeredByYou(longDate(answer.answeredAt))
    : t.answeredBy(nameOf(answer), longDate(answer.answeredAt));

/** In a row of a shared folder. A conversation counts as answered until the correspondent writes again. */
export function AnsweredBadge({ emails, short }: MarkProps) {
  const email = emails.findLast(one => !isOwn(one));
  const answers = useAnswers(short && ownerOf(email?.id) ? email?.id : undefined);
  const last = answers?.at(-1);
  // An IMAP client sets only the keyword.
  if (!last && !(answers && email?.keywords.$answered)) return null;
  const text = last ? sentence(last) : t.answered;
  return (
    <span class="badge answered-badge" role="img" aria-label={text} title={text}>
      <Icon name="reply" />
      <span class="clip">
        {last ? t.answeredShort(last.isUser ? t.you : nameOf(last), shortDate(last.answeredAt)) : t.answered}
      </span>
    </span>
  );
}

/** Above an open message. In the user's own folders it tells only of delegates' replies. */
export function AnsweredNotice({ email }: { email: EmailState }) {
  const shared = !!ownerOf(email.id);
  const answers = useAnswers(shared || email.keywords.$answered ? email.id : undefined);
  const lines = answers?.filter(answer => shared || !answer.isUser).map(sentence) ?? [];
  if (shared && answers?.length === 0 && email.keywords.$answered) lines.push(t.answered);
  if (!lines.length) return null;
  return (
    <p class="notice row answered-notice">
      <Icon name="reply" />
      {lines.join('. ')}
    </p>
  );
}

/** In the composer. It also appears if a colleague answers while the user is writing. */
export function AnsweredWarning({ content: { answers: id, mark } }: { content: Content }) {
  const answers = useAnswers(id);
  const others = answers?.filter(answer => !answer.isUser).map(sentence) ?? [];
  if (ownerOf(id) && !mark && answers?.length === 0) others.push(t.answered);
  if (!others.length) return null;
  return (
    <p class="notice warning answered-warning" role="alert">
      {others.join('. ')}. {t.checkFirst}
    </p>
  );
}
