// The windowed list: only the rows near the screen are elements.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { offerFocus } from '../shell/ScreenView';
import { density, rowHeight as chosenRowHeight } from './layout';
import type { Listing } from './listing';
import { ThreadRow } from './ThreadRow';
import { openThreadId } from './view';

const spareRows = 6;
/** Browsers cut off higher elements. In a longer list a pixel of the scroll bar stands for more than one of the rows. */
const maxHeight = 8_000_000;

/** The children are shown while there are no rows. */
export function ThreadList({ list, children }: { list: Listing; children: ComponentChildren }) {
  const scroller = useRef<HTMLDivElement>(null);
  const [{ scrollTop, screen }, setPlace] = useState({ scrollTop: 0, screen: innerHeight });
  const measure = () => scroller.current && setPlace({ scrollTop: Math.max(0, scroller.current.scrollTop), screen: scroller.current.clientHeight });

  const { total } = list;
  const rowHeight = chosenRowHeight.value;
  const height = Math.min(maxHeight, total * rowHeight);
  const scale = height < maxHeight ? 1 : (total * rowHeight - screen) / (height - screen);
  const top = scrollTop * scale;
  const topRow = Math.floor(top / rowHeight);
  const screenRows = Math.ceil(screen / rowHeight);
  const first = Math.max(0, topRow - spareRows);
  const end = Math.min(total, topRow + screenRows + spareRows);
  const cursor = list.cursor.value;

  function scrollTo(y: number) {
    if (y === top) return;
    scroller.current!.scrollTop = y / scale;
    measure();
  }
  const reveal = (index: number) => scrollTo(Math.min(index * rowHeight, Math.max(top, (index + 1) * rowHeight - screen)));

  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(scroller.current!);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => list.show(topRow, topRow + screenRows), [topRow, screenRows]);
  useSteadyRows(list, topRow, rows => top > 0 && scrollTo(scroller.current!.scrollTop * scale + rows * rowHeight));
  useLayoutEffect(() => {
    if (!cursor.wantsFocus) return;
    // Until the row has come, the list takes the keys.
    if (!list.rowAt(cursor.index)) offerFocus(scroller.current);
    reveal(cursor.index);
  }, [cursor]);
  useLayoutEffect(() => {
    const index = list.indexOf(openThreadId.value);
    if (index < 0) return;
    list.moveCursor(index, false);
    reveal(index);
  }, [openThreadId.value]);

  function onKeyDown(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: screenRows - 1, PageUp: 1 - screenRows, End: total, Home: -total }[event.key];
    if (!step) return;
    event.preventDefault();
    list.moveCursor(cursor.index + step);
  }

  const tabStop = cursor.index >= first && cursor.index < end ? cursor.index : topRow;
  const rows = Array.from({ length: end - first }, (_, i) => {
    const index = first + i;
    const row = list.rowAt(index);
    return row ? <ThreadRow key={row.threadId} list={list} row={row} index={index} tabStop={index === tabStop} /> : <li key={index} class="thread absent" />;
  });
  return (
    <div ref={scroller} class={`threads ${density.value} ${list.selection.size ? 'selecting' : ''}`} tabIndex={-1} onScroll={measure} onKeyDown={onKeyDown}>
      {!total || list.error.value ? children : (
        <div class="threads-space" style={`height:${height}px`}>
          <ul style={`--row:${rowHeight}px;top:${first * rowHeight - top + scrollTop}px`}>{rows}</ul>
        </div>
      )}
    </div>
  );
}

/** Tells by how many rows the uppermost one has moved when mail came or went above it, so that the list can stay still under the user's eyes. */
function useSteadyRows(list: Listing, topRow: number, shifted: (rows: number) => void) {
  const anchor = useRef({ index: 0, total: 0, threadId: undefined as string | undefined });
  useLayoutEffect(() => {
    const { index, total, threadId } = anchor.current;
    anchor.current = { index: topRow, total: list.total, threadId: list.rowAt(topRow)?.threadId };
    const now = list.indexOf(threadId);
    if (now >= 0 && now !== index && total !== list.total) shifted(now - index);
  });
}
