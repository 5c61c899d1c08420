import { useLayoutEffect, useRef } from 'preact/hooks';
import { nameOf, shortDate, size } from '../core/format';
import { ownerOf } from '../core/ids';
import { loadEmail } from '../core/jmap';
import { mailboxById, mailboxName } from '../core/mailboxes';
import { compose, parts, type MarkProps } from '../core/parts';
import { go, href } from '../core/router';
import type { EmailState } from '../core/types';
import { common } from '../core/words';
import { startDrag } from '../folders/drag';
import { allows } from '../folders/rights';
import { Avatar } from '../kit/Avatar';
import { IconButton } from '../kit/Button';
import { Icon } from '../kit/Icon';
import { fail } from '../kit/toast';
import { offerFocus } from '../shell/ScreenView';
import { hasStar, hasUnread, toggleStar } from './actions';
import type { Listing } from './listing';
import type { Member, Row } from './rows';
import { isOwn, openThreadId } from './view';
import { t } from './words';

/** Opens the composer on an email. */
export const write = (mode: 'reply' | 'replyAll' | 'forward' | 'draft', id: string | Promise<string>) =>
  compose(Promise.resolve(id).then(loadEmail).then(email => ({ mode, email })));

/** Returns the email of a conversation that a reply refers to. */
export const lastFinished = (emails: Member[]) => emails.findLast(email => !email.keywords.$draft);

export function openRow({ view }: Listing, row: Row) {
  if (mailboxById(view.mailboxId)?.role === 'drafts' && !ownerOf(view.mailboxId) && row.emails.filter(e => e.mailboxIds[view.mailboxId!]).length === 1) write('draft', row.hit.id);
  else go(...view.path, row.threadId);
}

export function ThreadRow({ list, row, index, tabStop }: { list: Listing; row: Row; index: number; tabStop: boolean }) {
  const { selection, view } = list;
  const { hit, emails, threadId, snippet } = row;
  const link = useRef<HTMLAnchorElement>(null);
  const wantsFocus = list.cursor.value.wantsFocus && list.cursor.value.index === index;
  useLayoutEffect(() => {
    if (!wantsFocus) return;
    offerFocus(link.current);
    list.moveCursor(index, false);
  });

  const ticked = selection.has(threadId);
  const unread = hasUnread(emails);
  const subject = hit.subject || common.noSubject;
  const tabIndex = tabStop ? 0 : -1;
  const alone = { view, conversations: [row] };
  const tick = (event: MouseEvent) => (event.shiftKey && !ticked ? selection.extend(index).catch(fail) : selection.toggle(index));
  function onClick(event: MouseEvent) {
    event.preventDefault();
    if (event.shiftKey || event.ctrlKey || event.metaKey) return tick(event);
    selection.clear();
    openRow(list, row);
  }

  return (
    <li class={`thread ${unread ? 'unread' : ''} ${ticked || threadId === openThreadId.value ? 'chosen' : ''}`} aria-posinset={index + 1} aria-setsize={list.total}
      onFocusIn={() => list.moveCursor(index, false)}
      onDragStart={event => startDrag(event, ticked ? selection.target : alone, t.conversations(ticked ? selection.size : 1))}>
      <label class="tick">
        <Avatar address={(isOwn(hit) ? hit.to : hit.from)?.[0]} />
        <input type="checkbox" aria-label={`${t.select}: ${subject}`} tabIndex={tabIndex} checked={ticked} onClick={tick} />
      </label>
      <a ref={link} href={href(...view.path, threadId)} tabIndex={tabIndex} aria-current={threadId === openThreadId.value} onClick={onClick}>
        <span class="row">
          {unread && <span class="sr-only">{t.unread}</span>}
          <span class="clip thread-people">{people(row)}</span>
          {emails.length > 1 && <span class="badge" role="img" aria-label={t.messages(emails.length)}>{emails.length}</span>}
          {emails.some(email => email.keywords.$draft) && <span class="draft-mark">{t.draft}</span>}
          <span class="grow" />
          {emails.some(email => email.hasAttachment) && <span class="row muted" role="img" aria-label={t.attachment}><Icon name="attach" /></span>}
          {hit.size !== undefined && <span class="badge">{size(hit.size)}</span>}
          <time dateTime={hit.receivedAt}>{shortDate(hit.receivedAt)}</time>
        </span>
        <span class="row">
          <span class="grow clip thread-subject">{highlighted(snippet?.subject) ?? subject}</span>
          <Marks emails={emails} short />
          {!view.mailboxId && <FolderBadge email={hit} />}
        </span>
        <span class="clip muted thread-preview">{highlighted(snippet?.preview) ?? hit.preview}</span>
      </a>
      <IconButton class="star" icon="star" label={t.star} tabIndex={tabIndex} aria-pressed={hasStar(emails)} disabled={!allows(alone, 'maySetKeywords')} onClick={() => toggleStar(alone)} />
    </li>
  );
}

export const Marks = (props: MarkProps) => <>{parts.value?.marks.map(Mark => <Mark key={Mark} {...props} />)}</>;

export function FolderBadge({ email }: { email: EmailState }) {
  const names = Object.keys(email.mailboxIds).flatMap(id => mailboxById(id) ?? []).map(mailboxName).join(', ');
  return <span class="badge clip folder-badge" title={names}>{names}</span>;
}

function people({ hit, emails }: Row): string {
  if (isOwn(hit) && hit.to?.length) return `${t.to}: ${hit.to.map(nameOf).join(', ')}`;
  return [...new Set(emails.map(email => (isOwn(email) && !ownerOf(email.id) ? t.me : nameOf(email.from?.[0]) || '—')))].join(', ');
}

// RFC 8621 §5: a snippet is HTML with mark elements. Only its text is taken over.
function highlighted(html?: string | null) {
  if (!html) return undefined;
  const template = document.createElement('template');
  template.innerHTML = html;
  return [...template.content.childNodes].map((node, i, nodes) => {
    // A row is short, so long text before the first match is cut.
    const text = i === 0 && nodes.length > 1 ? node.textContent!.replace(/^(?=.{30}).{8,}?\s(?=.{0,22}$)/s, '…') : node.textContent;
    return node.nodeName === 'MARK' ? <mark>{node.textContent}</mark> : text;
  });
}
