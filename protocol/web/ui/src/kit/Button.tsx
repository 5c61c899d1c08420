import type { ButtonHTMLAttributes } from 'preact';
import { Icon, type IconName } from './Icon';

type Attributes = ButtonHTMLAttributes<HTMLButtonElement>;

export function Button({ kind, icon, children, ...rest }: Attributes & { kind?: 'primary' | 'danger' | 'quiet'; icon?: IconName }) {
  return <button type="button" {...rest} class={`button ${kind ?? ''} ${rest.class ?? ''}`}>{icon && <Icon name={icon} />}{children}</button>;
}

export function IconButton({ icon, label, ...rest }: Attributes & { icon: IconName; label: string }) {
  return <button type="button" aria-label={label} title={label} {...rest} class={`icon-button ${rest.class ?? ''}`}><Icon name={icon} /></button>;
}
