// Folders and the other places: at the side, or on a phone in a drawer.
import { size } from '../core/format';
import { get, session } from '../core/jmap';
import { compose, parts } from '../core/parts';
import { phone } from '../core/preferences';
import { common } from '../core/words';
import { Folders } from '../folders/Folders';
import { Button } from '../kit/Button';
import { ask } from '../kit/Dialog';
import { Icon } from '../kit/Icon';
import { useLoad } from '../kit/load';
import { Drawer, Place } from './frame';
import { t } from './words';

export const ComposeButton = () => <Button kind="primary" class="compose-button" icon="edit" onClick={() => compose({ mode: 'new' })}>{t.compose}</Button>;

export const Sidebar = () => (
  <nav class="sidebar" aria-label={t.folders}>
    {!phone.value && <ComposeButton />}
    <Folders />
    {parts.value && <parts.value.LabelList />}
    {parts.value?.screens.map(screen => <Place key={screen.id} id={screen.id} icon={screen.icon} title={screen.title()} count={screen.count?.()} />)}
    <Place id="settings" icon="settings" title={common.settings} />
    <AdminLink />
    <Quota />
  </nav>
);

// Not by `request`: a node of an older version has no such method, and no answer here may bring up the login form.
async function hasRole(): Promise<boolean> {
  const response = await fetch('/admin/v1/whoami', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{}' });
  return response.ok;
}

function AdminLink() {
  return useLoad(hasRole).value ? <a class="nav-link" href="/admin/"><Icon name="key" />{t.administration}</a> : null;
}

// RFC 9425. An account without a limit has nothing to show.
function Quota() {
  const quotas = useLoad(() => get<{ resourceType: string; used: number; hardLimit: number }>('Quota'), [], 'Quota');
  const quota = quotas.value?.find(q => q.resourceType === 'octets' && q.hardLimit > 0);
  if (!quota) return null;
  const percent = (100 * quota.used) / quota.hardLimit;
  return <p class={percent > 90 ? 'quota full' : 'quota'} style={`--used:${percent}%`}>{t.used(size(quota.used), size(quota.hardLimit))}</p>;
}

export const openDrawer = () => ask(close => <Drawer label={t.folders} user={session.value?.username} close={() => close()}><Sidebar /></Drawer>);
