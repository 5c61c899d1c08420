// Shares, forwarding and the other ways to the account's mail that are not logins.
import { longDate } from '../core/format';
import { roleNames } from '../core/mailboxes';
import { confirm, Section, toast } from '../kit';
import type { AccessPath, SectionProps } from './overview';
import { Item } from './pieces';
import { selfService } from './withPassword';
import { t as fetching } from '../fetching/words';
import { t } from './words';

/** Returns the title of a kind of access path, and what removing one does. */
export function describeKind(kind: string): [title: string, effect: string] {
  const known: Record<string, [string, string]> = {
    share: [t.sharedFolder, t.shareEnds],
    calendar_share: [t.sharedCalendar, t.calendarShareEnds],
    calendar_link: [t.calendarLink, t.stopsWorking],
    forwarding: [t.forwardTitle, t.forwardingEnds],
    script: [t.sendingFilters, t.filtersEnd],
    identity: [t.identityCopies, t.identityCopiesEnd],
    scheduled_mail: [t.scheduledMail, t.scheduledMailEnds],
    waiting_mail: [t.waitingMail, t.scheduledMailEnds],
    waiting_invitation: [t.waitingInvitation, t.scheduledMailEnds],
    auto_reply: [t.autoReply, t.stopsWorking],
    push_subscription: [t.pushSubscription, t.stopsWorking],
    fetch_source: [fetching.pathTitle, fetching.pathEnds],
    imap_urls: [t.imapLinks, t.stopsWorking],
    recovery_address: [t.recoveryEmail, t.stopsWorking],
    single_sign_on: [t.singleSignOn, t.stopsWorking],
    reset_links: [t.resetLinks, t.stopsWorking],
    admin_token: [t.adminToken, t.stopsWorking],
  };
  return known[kind] ?? [kind, t.stopsWorking];
}

/** The webmail shows the standard folders under these names. */
function folderName(name: string) {
  const standard: Record<string, string> = {
    INBOX: roleNames.inbox, Drafts: roleNames.drafts, Sent: roleNames.sent, Archive: roleNames.archive, Junk: roleNames.junk, Trash: roleNames.trash,
  };
  return Object.hasOwn(standard, name) ? standard[name] : name;
}

/** Returns the name of an access path in the reader's language and time zone. */
export function nameOf({ kind, name = '' }: { kind: string; name?: string }) {
  if (['scheduled_mail', 'waiting_mail', 'waiting_invitation'].includes(kind)) return longDate(name);
  return kind === 'share' ? folderName(name) : name;
}

const titleOf = (path: AccessPath) => [describeKind(path.kind)[0], nameOf(path)].filter(Boolean).join(': ');

export const recipientsOf = ({ to = [] }: { to?: string[] }) => to.map(who => (who === 'anyone' ? t.anyone : who)).join(', ');

async function removePath(path: AccessPath) {
  const title = t.removeIt([titleOf(path), recipientsOf(path)].filter(Boolean).join(' → '));
  if (!(await confirm({ title, text: describeKind(path.kind)[1], action: t.remove, danger: true }))) return;
  await selfService('AccessPath/remove', { kind: path.kind, id: path.id });
  toast(t.removed);
}

export function AccessPaths({ overview: { accessPaths }, act }: SectionProps) {
  if (!accessPaths) return null;
  return (
    <Section title={t.accessPaths} hint={accessPaths.length ? t.accessPathsHint : t.noAccessPaths}>
      <ul class="items">
        {accessPaths.map(path => (
          <Item key={`${path.kind} ${path.id}`} name={titleOf(path)} detail={recipientsOf(path)} action={t.remove} onClick={act(() => removePath(path))} />
        ))}
      </ul>
    </Section>
  );
}
