// The editor's buttons: one stop for Tab, and the arrows within (the toolbar pattern of WAI-ARIA).
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type Squire from 'squire-rte';
import { IconButton, Menu } from '../kit';
import { FilePicker } from './Attachments';
import { imageTypes } from './clean';
import { editLink } from './Link';
import { formats as t } from './words';

const toggles = [
  ['bold', 'B', 'bold', 'removeBold', 'M7 5h6a3.5 3.5 0 0 1 0 7H7h7a3.5 3.5 0 0 1 0 7H7zM8 5v14'],
  ['italic', 'I', 'italic', 'removeItalic', 'M10 5h8M6 19h8m0-14-4 14'],
  ['underline', 'U', 'underline', 'removeUnderline', 'M7 4v7a5 5 0 0 0 10 0V4M6 20h12'],
  ['strike', 'S', 'strikethrough', 'removeStrikethrough', 'M4 12h16M16.5 7C15 3 5 4.5 8 9.5M7 16.5c2 4.5 11 3 9.5-2'],
  ['bullets', 'UL', 'makeUnorderedList', 'removeList', 'M9 6h11M9 12h11M9 18h11M4 6h.5M4 12h.5M4 18h.5'],
  ['numbers', 'OL', 'makeOrderedList', 'removeList', 'M11 6h9m-9 6h9m-9 6h9M4 5l2-1v6m-2 5c1-2 4-1 2.5 1.5L4 20h3.5'],
  ['quote', 'BLOCKQUOTE', 'increaseQuoteLevel', 'decreaseQuoteLevel', 'M10 12H5V7h5v6q0 4-4 5m13-6h-5V7h5v6q0 4-4 5'],
] as const;

const sizes = { small: '12px', normal: null, large: '18px', huge: '24px' };
const colors = { automatic: null, red: '#c5221f', orange: '#b05a00', green: '#137333', blue: '#1558d6', purple: '#7b1fa2', grey: '#666666' };
const alignments = { left: 'left', center: 'center', right: 'right', justify: 'justify' };

export function Toolbar({ squire, onImages }: { squire: Squire; onImages: (files: File[]) => void }) {
  const bar = useRef<HTMLDivElement>(null);
  const [, redraw] = useState({});
  const buttons = () => [...bar.current!.querySelectorAll<HTMLElement>(':scope > button')];
  const rove = (to: HTMLElement) => buttons().forEach(button => (button.tabIndex = button === to ? 0 : -1));
  useLayoutEffect(() => rove(buttons()[0]), []);
  useEffect(() => ['pathChange', 'select'].forEach(type => squire.addEventListener(type, () => redraw({}))), [squire]);

  function onKeyDown(event: KeyboardEvent) {
    const at = buttons().indexOf(event.target as HTMLElement);
    const to = { ArrowRight: (at + 1) % buttons().length, ArrowLeft: at - 1, Home: 0, End: -1 }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    rove(buttons().at(to)!);
    buttons().at(to)!.focus();
  }

  function choices<V>(values: Record<string, V>, apply: (value: V) => unknown) {
    return Object.entries(values).map(([name, value]) => ({ label: t[name as keyof typeof t], run: () => apply(value) }));
  }

  return (
    <div ref={bar} class="editor-tools" role="toolbar" aria-label={t.formatting} onKeyDown={onKeyDown} onMouseDown={event => event.preventDefault()}>
      {toggles.map(([name, tag, on, off, path]) => (
        <IconButton icon={{ path }} label={t[name]} aria-pressed={squire.hasFormat(tag)} onClick={() => squire.focus()[squire.hasFormat(tag) ? off : on]()} />
      ))}
      <IconButton icon={{ path: 'M10 8H7a4 4 0 0 0 0 8h3m4-8h3a4 4 0 0 1 0 8h-3m-6-4h8' }} label={t.link} onClick={() => editLink(squire)} />
      <FilePicker name="images" icon="image" label={t.image} accept={imageTypes.join()} onFiles={onImages} />
      <Menu icon={{ path: 'M9 5h12m-6 0v14M3 11h7m-3.5 0v8' }} label={t.size} items={choices(sizes, size => squire.focus().setFontSize(size))} />
      <Menu icon={{ path: 'm7 16 5-12 5 12m-8.3-4h6.6M5 20h14v1H5z' }} label={t.color} items={[
        ...choices(colors, color => squire.focus().setTextColor(color)),
        ...choices({ highlight: '#fff59d', noHighlight: null }, color => squire.focus().setHighlightColor(color)),
      ]} />
      <Menu icon={{ path: 'M4 6h16M4 12h10M4 18h14' }} label={t.align} items={choices(alignments, side => squire.focus().setTextAlignment(side))} />
      <IconButton icon={{ path: 'M6 5h12m-6 0L9 19m6-4 5 5m0-5-5 5' }} label={t.clear} onClick={() => squire.focus().removeAllFormatting()} />
    </div>
  );
}
