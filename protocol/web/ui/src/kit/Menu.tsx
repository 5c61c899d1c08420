// A button with a menu, after the pattern of WAI-ARIA.
import { Fragment } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { IconButton } from './Button';
import { Icon, type IconName } from './Icon';

export interface MenuItem {
  label: string;
  icon?: IconName;
  danger?: boolean;
  /** Makes the item one of several choices, and says whether it is the current one. */
  checked?: boolean;
  /** Draws a line above the item. */
  startsGroup?: boolean;
  run: () => unknown;
}

/** Where a menu opens: at `point`, or else below `opener`. The opener gets the focus back. */
export interface Anchor {
  opener: HTMLElement;
  point?: { x: number; y: number };
}

/** Takes over a contextmenu event, which comes from a right click, a long press or the menu key. */
export function contextAnchor(event: MouseEvent, opener: HTMLElement): Anchor {
  event.preventDefault();
  // For the menu key, some browsers report no position.
  return { opener, point: event.clientX > 0 ? { x: event.clientX, y: event.clientY } : undefined };
}

interface Props {
  label: string;
  icon?: IconName;
  items: (MenuItem | false | undefined)[];
  /** Also makes it the context menu of the element that contains the button. */
  context?: boolean;
}

export function Menu({ label, icon = 'more', items, context }: Props) {
  const [anchor, setAnchor] = useState<Anchor>();
  const button = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const area = context ? button.current!.parentElement : null;
    const open = (event: MouseEvent) => setAnchor(contextAnchor(event, (event.target as Element).closest<HTMLElement>('a, button') ?? button.current!));
    area?.addEventListener('contextmenu', open);
    return () => area?.removeEventListener('contextmenu', open);
  }, [context]);
  return (
    <>
      <IconButton ref={button} icon={icon} label={label} aria-haspopup="menu" aria-expanded={!!anchor}
        onClick={event => setAnchor(anchor ? undefined : { opener: event.currentTarget })} />
      {anchor && <Popup anchor={anchor} label={label} items={items.filter(item => !!item)} onClose={() => setAnchor(undefined)} />}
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

/** Puts a menu at its anchor, and keeps it on the screen. */
function place(menu: HTMLElement, { opener, point }: Anchor) {
  const { offsetWidth: width, offsetHeight: height } = menu;
  const { right, top, bottom } = point ? new DOMRect(point.x, point.y, width) : opener.getBoundingClientRect();
  menu.style.left = `${Math.max(8, Math.min(right, innerWidth - 8) - width)}px`;
  menu.style.top = `${bottom + height + 12 < innerHeight ? bottom + 4 : Math.max(8, top - height - 4)}px`;
}

export function Popup({ anchor, label, items, onClose }: { anchor: Anchor; label: string; items: MenuItem[]; onClose: () => void }) {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const menu = ref.current!;
    if (!menu.matches(':popover-open')) menu.showPopover();
    place(menu, anchor);
    menu.querySelector('button')?.focus();
  }, [anchor]);
  const close = () => {
    anchor.opener.focus({ preventScroll: true });
    onClose();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    event.stopPropagation();
    if (event.key === 'Escape') event.preventDefault();
    if (event.key === 'Escape' || event.key === 'Tab') close();
    else moveFocus(event, [...ref.current!.querySelectorAll('button')]);
  };
  // A click on the menu's own button closes the menu by itself.
  const onFocusOut = ({ relatedTarget }: FocusEvent) => (relatedTarget === anchor.opener && !anchor.point) || ref.current?.contains(relatedTarget as Node) || onClose();
  const onContextMenu = (event: MouseEvent) => {
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <div ref={ref} class="menu" popover="manual" role="menu" aria-label={label} tabIndex={-1} {...{ onKeyDown, onFocusOut, onContextMenu }}>
      {items.map(({ label, icon, danger, checked, startsGroup, run }, i) => (
        <Fragment key={i}>
          {startsGroup && i > 0 && <hr />}
          <button type="button" role={checked === undefined ? 'menuitem' : 'menuitemradio'} aria-checked={checked} tabIndex={-1}
            class={danger ? 'menu-item danger' : 'menu-item'} onClick={() => { close(); run(); }}>
            {checked === undefined ? icon && <Icon name={icon} /> : <Icon name="check" />}{label}
          </button>
        </Fragment>
      ))}
    </div>
  );
}
