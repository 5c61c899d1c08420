// Read receipts (RFC 8098) in the reader. Webmail never sends one without asking.
import { useState } from 'preact/hooks';
import { longDate } from '../core/format';
import { call, JmapError } from '../core/jmap';
import type { Email, Problem } from '../core/types';
import { common } from '../core/words';
import { banners, type Check } from '../deception/check';
import { Quoted } from '../deception/Warnings';
import { needIdentities } from '../identities/identities';
import { isInJunk } from '../junk/decisions';
import { Button, fail, Icon, toast } from '../kit';
import { patchEmails } from '../mail/changes';
import { isOwn } from '../mail/view';
import { answeringIdentity } from '../write/begin';
import { t } from './words';

/** RFC 3503 §3.1: declining sets the keyword too, so that no mail client asks again. */
const answered = { 'keywords/$mdnsent': true } as const;

async function sendReceipt(email: Email) {
  await needIdentities();
  const identity = await answeringIdentity(email);
  const subject = email.subject || common.noSubject;
  const receipt = {
    forEmailId: email.id,
    subject: t.subject(subject),
    textBody: t.text(identity.email, subject, longDate(Date.now())),
    disposition: { actionMode: 'manual-action', sendingMode: 'mdn-sent-manually', type: 'displayed' },
  };
  const { notSent } = await call<{ notSent: Record<string, Problem> | null }>('MDN/send', {
    identityId: identity.id,
    send: { receipt },
    onSuccessUpdateEmail: { '#receipt': answered },
  });
  // The request may have been repeated.
  if (notSent && notSent.receipt.type !== 'mdnAlreadySent') throw new JmapError(notSent.receipt);
  toast(t.sent);
}

export function ReceiptRequest({ email, check }: { email: Email; check: Check }) {
  const [answering, setAnswering] = useState(false);
  const { receipt } = check;
  const { $mdnsent, $draft } = email.keywords;
  if (!receipt || answering || $mdnsent || $draft || isOwn(email) || isInJunk(email) || banners(check).length) {
    return null;
  }
  function answer(work: Promise<unknown>) {
    setAnswering(true);
    work.catch(error => {
      setAnswering(false);
      fail(error);
    });
  }
  return (
    <div class={receipt.unusual ? 'notice warning row wrap receipt' : 'notice row wrap receipt'}>
      <span class="grow">
        {t.asked} <Quoted text={receipt.to[0]} />
        {receipt.to.slice(1).map(address => (
          <span key={address}>
            , <Quoted text={address} />
          </span>
        ))}
        {receipt.unusual && <div>{t.unusual}</div>}
      </span>
      <Button onClick={() => answer(sendReceipt(email))}>{t.send}</Button>
      <Button kind="quiet" onClick={() => answer(patchEmails([email.id], () => answered))}>
        {t.decline}
      </Button>
    </div>
  );
}

/** RFC 8098 §3.2.6.2. Older clients also send "denied" and "failed". */
const meanings: Record<string, 'displayed' | 'deleted' | 'processed'> = {
  displayed: 'displayed',
  deleted: 'deleted',
  dispatched: 'processed',
  processed: 'processed',
};

/** It names nobody: the report can claim any recipient, and the message's sender is shown above. */
export function ReceivedReceipt({ disposition }: { disposition: string }) {
  return (
    <p class="notice row receipt">
      <Icon name="read" />
      <span>
        <strong>{t.receipt}.</strong> {t[Object.hasOwn(meanings, disposition) ? meanings[disposition] : 'denied']}
      </span>
    </p>
  );
}

/** Leaves out the parts of a receipt that are meant for programs. */
export const withoutReport = (email: Email): Email => ({
  ...email,
  attachments: email.attachments.filter(part => !/(disposition-notification|rfc822-headers)$/.test(part.type)),
});
