// What the frames of the mail page and of the administrators' pages have in common.
import type { ComponentChildren } from 'preact';
import { brand } from '../core/brand';
import { outdated, reload } from '../core/build';
import { number } from '../core/format';
import { stalled } from '../core/http';
import { href, route } from '../core/router';
import { common } from '../core/words';
import { Button, IconButton } from '../kit/Button';
import { useModal } from '../kit/Dialog';
import { Icon, type IconName } from '../kit/Icon';
import { fail } from '../kit/toast';
import { BrandMark } from './BrandMark';
import { t } from './words';

export const Brand = () => (brand.value ? <BrandMark {...brand.value} /> : <span class="brand" />);

export const Banners = ({ children }: { children?: ComponentChildren }) => (
  <div class="banners" role="status">
    {stalled.value > 0 && <p>{t.stalled}</p>}
    {outdated.value && <p>{t.outdated} <Button kind="quiet" onClick={() => reload().catch(fail)}>{t.reload}</Button></p>}
    {children}
  </div>
);

export const Place = ({ id, icon, title, count }: { id: string; icon: IconName; title: string; count?: number }) => (
  <a class="nav-link" href={href(id)} aria-current={route.value[0] === id && 'page'}>
    <Icon name={icon} /><span class="grow clip">{title}</span>{!!count && <span class="count">{number(count)}</span>}
  </a>
);

export function Drawer({ label, user, close, children }: { label: string; user?: string; close: () => void; children: ComponentChildren }) {
  const onClick = ({ target, currentTarget }: MouseEvent) => (target === currentTarget || (target as Element).closest('a')) && close();
  return (
    <dialog ref={useModal()} class="drawer" aria-label={label} onClose={close} onClick={onClick}>
      {(brand.value?.name || brand.value?.logo) && <Brand />}
      <div class="row drawer-title">
        <b class="grow clip">{user}</b>
        <IconButton icon="close" label={common.close} onClick={close} />
      </div>
      {children}
    </dialog>
  );
}
