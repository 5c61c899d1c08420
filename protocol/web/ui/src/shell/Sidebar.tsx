// Folders and the other places: at the side, or on a phone in a drawer.
import { number, size } from '../core/format';
import { get, session } from '../core/jmap';
import { compose, parts } from '../core/parts';
import { phone } from '../core/preferences';
import { href, route } from '../core/router';
import { common } from '../core/words';
import { Folders } from '../folders/Folders';
import { Button, IconButton } from '../kit/Button';
import { ask, useModal } from '../kit/Dialog';
import { Icon, type IconName } from '../kit/Icon';
import { useLoad } from '../kit/load';
import { t } from './words';

export const Brand = () => <span class="brand row"><Icon name="mail" />Quorumail</span>;

export const ComposeButton = () => <Button kind="primary" class="compose-button" icon="edit" onClick={() => compose({ mode: 'new' })}>{t.compose}</Button>;

export const Sidebar = () => (
  <nav class="sidebar" aria-label={t.folders}>
    {!phone.value && <ComposeButton />}
    <Folders />
    {parts.value?.screens.map(screen => <Place key={screen.id} id={screen.id} icon={screen.icon} title={screen.title()} count={screen.count?.()} />)}
    <Place id="settings" icon="settings" title={common.settings} />
    <Quota />
  </nav>
);

const Place = ({ id, icon, title, count }: { id: string; icon: IconName; title: string; count?: number }) => (
  <a class="nav-link" href={href(id)} aria-current={route.value[0] === id && 'page'}>
    <Icon name={icon} /><span class="grow clip">{title}</span>{!!count && <span class="count">{number(count)}</span>}
  </a>
);

// RFC 9425. An account without a limit has nothing to show.
function Quota() {
  const quotas = useLoad(() => get<{ resourceType: string; used: number; hardLimit: number }>('Quota'), [], 'Quota');
  const quota = quotas.value?.find(q => q.resourceType === 'octets' && q.hardLimit > 0);
  if (!quota) return null;
  const percent = (100 * quota.used) / quota.hardLimit;
  return <p class={percent > 90 ? 'quota full' : 'quota'} style={`--used:${percent}%`}>{t.used(size(quota.used), size(quota.hardLimit))}</p>;
}

export const openDrawer = () => ask(close => <Drawer close={() => close()} />);

function Drawer({ close }: { close: () => void }) {
  const onClick = ({ target, currentTarget }: MouseEvent) => (target === currentTarget || (target as Element).closest('a')) && close();
  return (
    <dialog ref={useModal()} class="drawer" aria-label={t.folders} onClose={close} onClick={onClick}>
      <div class="row drawer-title">
        <b class="grow clip">{session.value?.username}</b>
        <IconButton icon="close" label={common.close} onClick={close} />
      </div>
      <Sidebar />
    </dialog>
  );
}
