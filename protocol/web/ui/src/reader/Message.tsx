// One message of a conversation.
import { useLayoutEffect, useState } from 'preact/hooks';
import { forwardItem } from '../attachments/forward';
import { longDate, nameOf, shortDate } from '../core/format';
import { ownerOf } from '../core/ids';
import { loadEmail } from '../core/jmap';
import { mailboxByRole } from '../core/mailboxes';
import { parts } from '../core/parts';
import { dark } from '../core/preferences';
import { go } from '../core/router';
import type { EmailSummary } from '../core/types';
import { permits } from '../folders/rights';
import { Delivery } from '../delivery/Delivery';
import { identityOf } from '../identities/identities';
import { JunkNotice } from '../junk/JunkNotice';
import { Avatar, Button, fail, IconButton, Menu, Pending, useLoad } from '../kit';
import { move, remove } from '../mail/actions';
import { inReader } from '../mail/listing';
import { FolderBadge, write } from '../mail/ThreadRow';
import { isOwn, type View } from '../mail/view';
import { t as mailWords } from '../mail/words';
import { AnsweredNotice } from '../sharing/Answered';
import { Attachments } from './Attachments';
import { Body } from './Body';
import { Header } from './Header';
import { print } from './print';
import { showSource } from './Source';
import { t } from './words';

/** More than this is shown only on request: it could hold up the page for seconds. */
const maxBodyBytes = 500_000;

interface Props {
  view: View;
  summary: EmailSummary;
  first: boolean;
  last: boolean;
  open: boolean;
  toggle: () => void;
  /** Called when the body is shown. */
  onLoaded: () => void;
}

export function Message(props: Props) {
  const { view, summary, open, toggle } = props;
  const sender = summary.from?.[0];
  const draft = summary.keywords.$draft;
  const [ownColours, setOwnColours] = useState(false);
  return (
    <article class="message" aria-label={t.body(nameOf(sender))}>
      <div class="row message-head">
        <button type="button" class="row grow" aria-expanded={open} onClick={toggle}>
          <Avatar address={sender} />
          <span class="grow message-sender">
            <span class="row">
              <b class="clip">{nameOf(sender)}</b>
              {draft ? <span class="draft-mark">{mailWords.draft}</span> : !summary.mailboxIds[view.mailboxId ?? ''] && <FolderBadge email={summary} />}
              <time class="muted" dateTime={summary.receivedAt} title={longDate(summary.receivedAt)}>{shortDate(summary.receivedAt)}</time>
            </span>
            <span class={open ? 'muted' : 'muted clip'}>{open ? sender?.email : summary.preview}</span>
          </span>
        </button>
        {draft ? !ownerOf(summary.id) && <IconButton icon="edit" label={t.editDraft} onClick={() => write('draft', summary.id)} />
          : open && <IconButton class="message-reply" icon="reply" label={t.replyToThis} onClick={() => write('reply', summary.id)} />}
        {open && <Menu label={t.options} items={[
          ...(['reply', 'replyAll', 'forward'] as const).map(mode => !draft && { icon: mode, label: t[mode], run: () => write(mode, summary.id) }),
          !draft && forwardItem(summary.id),
          sender && { icon: 'search', label: t.fromSender, run: () => go('search', `from:${sender.email}`) },
          dark.value && { icon: 'sun', label: ownColours ? t.darkColours : t.ownColours, run: () => setOwnColours(!ownColours) },
          { icon: 'print', label: t.printThis, run: () => print([summary.id]).catch(fail) },
          { icon: 'code', label: t.source, run: () => showSource(summary) },
          permits(summary, 'mayRemoveItems') && { icon: 'trash', label: t.deleteThis, danger: true, run: () => removeOne(view, summary) },
        ]} />}
      </div>
      {open && <Content {...props} ownColours={ownColours} />}
    </article>
  );
}

// With a view of its own, the action leaves the rest of the conversation open.
function removeOne(view: View, email: EmailSummary) {
  const conversations = [{ threadId: email.threadId, emails: [email] }];
  if (!email.mailboxIds[view.mailboxId ?? '']) move({ view: { ...view, mailboxId: undefined }, conversations }, 'trash');
  else remove({ view: inReader.value?.emails.length === 1 ? view : { ...view }, conversations });
}

function rescueOne(view: View, email: EmailSummary) {
  const mailboxId = mailboxByRole('junk')?.id;
  const closes = view.mailboxId === mailboxId && inReader.value?.emails.length === 1;
  move({ view: closes ? view : { ...view, mailboxId }, conversations: [{ threadId: email.threadId, emails: [email] }] }, 'inbox');
}

function Content({ view, summary, first, last, ownColours, onLoaded }: Props & { ownColours: boolean }) {
  const [whole, setWhole] = useState(false);
  const loaded = useLoad(() => loadEmail(summary.id, whole ? 0 : maxBodyBytes), [whole]);
  const email = loaded.value;
  useLayoutEffect(() => void (email && onLoaded()), [!email]);
  if (!email) return <Pending of={loaded} />;
  const { Invitation } = parts.value!;
  const recipients = [...(email.to ?? []), ...(email.cc ?? [])];
  const truncated = email.htmlBody.some(part => email.bodyValues[part.partId]?.isTruncated);
  return (
    <div class="stack message-content">
      <details class="message-details">
        <summary class="muted clip">{recipients.length ? `${t.to}: ${recipients.map(nameOf).join(', ')}` : t.details}</summary>
        <Header email={email} />
      </details>
      {summary.mailboxIds[mailboxByRole('junk')?.id ?? ''] && <JunkNotice email={summary} rescue={() => rescueOne(view, summary)} />}
      {(isOwn(summary) || email.from?.some(identityOf)) && <Delivery email={summary} />}
      <AnsweredNotice email={summary} />
      {Invitation && <Invitation email={{ ...email, ...summary }} />}
      <Body key={truncated} email={email} foldQuote={!first} ownColours={ownColours} />
      {truncated && <p class="notice">{t.truncated} <Button kind="quiet" onClick={() => setWhole(true)}>{t.showAll}</Button></p>}
      <Attachments email={email} />
      {last && (
        <div class="row wrap message-answers">
          {(['reply', 'replyAll', 'forward'] as const).map(mode => <Button icon={mode} onClick={() => write(mode, email.id)}>{t[mode]}</Button>)}
        </div>
      )}
    </div>
  );
}
