import { size } from '../../core/format';
import type { Account } from '../api.gen';
import { Badge, labelFor, Noted, Usage, when } from '../kit';
import { t } from './words';

export function AccountState({ account }: { account: Account }) {
  const fromDirectory = account.directory_state === 'shared' && account.suspended ? undefined : account.directory_state;
  const state = fromDirectory ?? (account.suspended ? 'suspended' : 'active');
  return <Badge tone={state === 'active' || state === 'shared' ? 'good' : 'warning'}>{labelFor(t, state)}</Badge>;
}

export function LastLogin({ account: { last_login: time, last_login_protocol: protocol = '' } }: { account: Account }) {
  if (!time) return <span class="muted">{t.noLogin}</span>;
  const names: Record<string, string> = { web: t.webmail, managesieve: 'ManageSieve' };
  return <Noted note={names[protocol] ?? protocol.toUpperCase()}>{when(time)}</Noted>;
}

export function Storage({ account: { used_bytes: used, limit_bytes: limit } }: { account: Account }) {
  if (!limit) return <>{size(used)}</>;
  return <Usage used={used} limit={limit} />;
}
