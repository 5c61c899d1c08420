// Leaving a mailing list: with one click (RFC 8058), by mail, or on the sender's website (RFC 2369).
import { call } from '../core/jmap';
import type { Email } from '../core/types';
import { common, words } from '../core/words';
import { banners, type Check } from '../deception/check';
import { Quoted } from '../deception/Warnings';
import { permits } from '../folders/rights';
import { needIdentities } from '../identities/identities';
import { ask, Button, confirm, Dialog, fail, toast } from '../kit';
import { patchEmails } from '../mail/changes';
import { isAddress, parseMailto } from '../write/addresses';
import { answeringIdentity } from '../write/begin';
import { blank } from '../write/content';
import { openDraft } from '../write/desk';
import { isInJunk } from './decisions';

const t = words('unsubscribe', {
  action: 'Unsubscribe',
  done: 'Unsubscribed',
  question: 'Unsubscribe from this mailing list?',
  oneClick: 'Your mail server asks the sender to stop sending you these messages.',
  sent: 'The request to unsubscribe was sent.',
  refused: 'The sender did not accept the automatic request.',
  byMail: 'To unsubscribe, send a message to this address:',
  write: 'Write the message',
  byWebsite: 'To unsubscribe, open this website. Do not enter your password there.',
  open: 'Open website',
});

type Ways = Check['unsubscribe'];

/** Only the first recipient, because the sender wrote the link. */
function mailRequest({ mailto = '' }: Ways) {
  const { to, subject, body } = parseMailto(mailto);
  if (!isAddress(to[0]?.email ?? '')) return undefined;
  return { to: [{ email: to[0].email }], subject: subject || 'unsubscribe', body, plain: true };
}

/** Unsubscribing from spam would tell its sender that the address is read. */
export function UnsubscribeButton({ email, check }: { email: Email; check: Check }) {
  const ways = check.unsubscribe;
  if (isInJunk(email) || banners(check).length || !(ways.url || mailRequest(ways))) return null;
  if (email.keywords.$unsubscribed) return <span class="muted unsubscribe">{t.done}</span>;
  return (
    <Button kind="quiet" class="unsubscribe" onClick={() => unsubscribe(email, ways).catch(fail)}>
      {t.action}
    </Button>
  );
}

async function unsubscribe(email: Email, ways: Ways) {
  if (!ways.oneClick) return unsubscribeManually(email, ways);
  if (!(await confirm({ title: t.question, text: t.oneClick, action: t.action }))) return;
  try {
    await call('MessageCheck/unsubscribe', { emailId: email.id });
  } catch {
    return unsubscribeManually(email, ways, t.refused);
  }
  toast(t.sent);
  if (permits(email, 'maySetKeywords')) await patchEmails([email.id], () => ({ 'keywords/$unsubscribed': true }));
}

async function unsubscribeManually(email: Email, ways: Ways, reason?: string) {
  const request = mailRequest(ways);
  const destination = request ? request.to[0].email : new URL(ways.url ?? '').host;
  const write = await ask<boolean>(close => (
    <Dialog title={t.question} onClose={close}>
      {reason && <p class="notice warning">{reason}</p>}
      <p>{request ? t.byMail : t.byWebsite}</p>
      <p>
        <Quoted text={destination} />
      </p>
      <div class="row end">
        <Button autofocus onClick={() => close()}>
          {common.cancel}
        </Button>
        {request ? (
          <Button kind="primary" onClick={() => close(true)}>
            {t.write}
          </Button>
        ) : (
          <a class="button primary" href={ways.url} target="_blank" rel="noopener noreferrer" onClick={() => close()}>
            {t.open}
          </a>
        )}
      </div>
    </Dialog>
  ));
  if (!write) return;
  await needIdentities();
  // A list knows its subscriber by the address that it wrote to.
  await openDraft({ ...blank(await answeringIdentity(email)), ...request });
}
