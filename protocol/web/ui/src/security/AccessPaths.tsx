// Shares, forwarding and the other ways to the account's mail that are not logins.
import { longDate } from '../core/format';
import { confirm, Section, toast } from '../kit';
import type { AccessPath, SectionProps } from './overview';
import { Item } from './pieces';
import { selfService } from './withPassword';
import { t } from './words';

/** Returns the title of a kind of access path, and what removing one does. */
export function describeKind(kind: string): [title: string, effect: string] {
  const known: Record<string, [string, string]> = {
    share: [t.sharedFolder, t.shareEnds],
    forwarding: [t.forwardTitle, t.forwardingEnds],
    script: [t.sendingFilters, t.filtersEnd],
    identity: [t.identityCopies, t.identityCopiesEnd],
    scheduled_mail: [t.scheduledMail, t.scheduledMailEnds],
    push_subscription: [t.pushSubscription, t.stopsWorking],
    admin_token: [t.adminToken, t.stopsWorking],
  };
  return known[kind] ?? [kind, t.stopsWorking];
}

function titleOf({ kind, name }: AccessPath) {
  const [title] = describeKind(kind);
  return name ? `${title}: ${kind === 'scheduled_mail' ? longDate(name) : name}` : title;
}

const recipientsOf = ({ to }: AccessPath) => to.map(who => (who === 'anyone' ? t.anyone : who)).join(', ');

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
