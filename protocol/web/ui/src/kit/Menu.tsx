// A button with a menu, after the pattern of WAI-ARIA.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { IconButton } from './Button';
import { Icon, type IconName } from './Icon';

export interface MenuItem {
  label: string;
  icon?: IconName;
  danger?: boolean;
  run: () => unknown;
}

export function Menu({ label, icon = 'more', items }: { label: string; icon?: IconName; items: (MenuItem | false | undefined)[] }) {
  const [button, setButton] = useState<HTMLElement | null>(null);
  return (
    <>
      <IconButton icon={icon} label={label} aria-haspopup="menu" aria-expanded={!!button} onClick={event => setButton(button ? null : event.currentTarget)} />
      {button && <Popup button={button} label={label} items={items.filter(item => !!item)} onClose={() => setButton(null)} />}
    </>
  );
}

/** Moves the focus among `items` if the key is one for that. */
export function moveFocus(event: KeyboardEvent, items: HTMLElement[]) {
  const at = items.indexOf(document.activeElement as HTMLElement);
  const to = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
  if (to === undefined) return;
  event.preventDefault();
  items.at(to)?.focus();
}

function Popup({ button, label, items, onClose }: { button: HTMLElement; label: string; items: MenuItem[]; onClose: () => void }) {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const menu = ref.current!;
    menu.showPopover();
    const { right, top, bottom } = button.getBoundingClientRect();
    menu.style.left = `${Math.max(8, right - menu.offsetWidth)}px`;
    menu.style.top = `${bottom + menu.offsetHeight + 12 < innerHeight ? bottom + 4 : Math.max(8, top - menu.offsetHeight - 4)}px`;
    menu.querySelector('button')?.focus();
  }, []);
  const close = () => {
    button.focus();
    onClose();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    event.stopPropagation();
    if (event.key === 'Escape') event.preventDefault();
    if (event.key === 'Escape' || event.key === 'Tab') close();
    else moveFocus(event, [...ref.current!.querySelectorAll('button')]);
  };
  const onFocusOut = ({ relatedTarget }: FocusEvent) => relatedTarget === button || ref.current?.contains(relatedTarget as Node) || onClose();
  return (
    <div ref={ref} class="menu" popover="manual" role="menu" aria-label={label} tabIndex={-1} onKeyDown={onKeyDown} onFocusOut={onFocusOut}>
      {items.map(item => (
        <button type="button" role="menuitem" tabIndex={-1} class={item.danger ? 'menu-item danger' : 'menu-item'} onClick={() => { close(); item.run(); }}>
          {item.icon && <Icon name={item.icon} />}{item.label}
        </button>
      ))}
    </div>
  );
}
