// Fits a message into a width without making its text smaller. A message that fits, by its own media
// queries or a fluid layout, is left alone. Otherwise steps that change more and more of its layout are
// applied until it fits. Each step measures first and changes afterwards, so it costs one layout.

/** The rules for the attributes that the steps set. The sanitizer removes the message's own data attributes. */
export const fitStyles = `
  [data-reflow] :is(table, td, div, img) { min-width: 0 !important; }
  [data-reflow] img { max-width: 100% !important; }
  [data-reflow] img[src], img[data-fit][width][height] { height: auto !important; }
  [data-fit] { box-sizing: border-box !important; min-width: 0 !important; }
  [data-fit="wide"] { width: auto !important; max-width: 100% !important; }
  :is(table, img)[data-fit="wide"], [data-fit="fluid"] { width: 100% !important; }
  [data-reflow] [data-fit="fluid"] { max-width: var(--fit-width) !important; }
  [data-wrap] { overflow-wrap: anywhere !important; text-wrap: wrap !important; }
  [data-stack] > :is(td, th) { display: block !important; box-sizing: border-box !important; width: auto !important; height: auto !important; }
  /* A grid track that may shrink to nothing does not widen the tables around it. */
  [data-scroll] { display: grid !important; grid-template-columns: minmax(0, 1fr) !important; overflow: auto hidden !important; }
  /* Phones hide their own scroll bars, and nothing would show that there are more columns. */
  [data-scroll]::-webkit-scrollbar { height: 12px; }
  [data-scroll]::-webkit-scrollbar-thumb { border: 3px solid transparent; border-radius: 6px; background: #888 padding-box; }`;

/** A table of data scrolls rather than have narrower columns than this, in pixels. */
const minColumnWidth = 72;
/** Smaller images and boxes, such as icons and buttons, keep their width. */
const minFluidWidth = 100;
const longWord = /\S{20}/;

type Step = (root: HTMLElement, width: number) => void;

const steps: Step[] = [
  scrollCrowdedTables,
  narrowWideBoxes,
  makeBoxesFluid,
  wrapLongLines,
  scrollRemainingTables,
  stackColumns,
];

/** Whatever still does not fit afterwards makes the whole message scroll sideways. */
export function fitWidth(root: HTMLElement, width: number) {
  reset(root);
  for (const step of steps) {
    if (root.scrollWidth <= width) return;
    step(root, width);
  }
}

/** Paper cannot scroll, so each table that would scroll is scaled down instead. */
export function fitPaper(root: HTMLElement) {
  fitWidth(root, root.clientWidth);
  // Borders and letters do not shrink exactly in proportion, so one round may not be enough.
  for (let round = 0; round < 4; round++) {
    const boxes = all(root, '[data-scroll]').map(box => ({ box, scale: box.clientWidth / box.scrollWidth }));
    for (const { box, scale } of boxes.filter(({ scale }) => scale < 1)) {
      const { style } = box.firstElementChild as HTMLElement;
      style.zoom = String((Number(style.zoom) || 1) * scale * 0.98);
    }
  }
}

const all = <E extends HTMLElement>(root: HTMLElement, selector: string) => [...root.querySelectorAll<E>(selector)];

/** Returns the elements that are not in a scrolling box, where they may be as wide as they like. */
const unscrolled = <E extends HTMLElement>(root: HTMLElement, selector: string) =>
  all<E>(root, `:is(${selector}):not([data-scroll], [data-scroll] *)`);

function reset(root: HTMLElement) {
  root.removeAttribute('data-reflow');
  for (const box of all(root, '[data-scroll]')) box.replaceWith(...box.childNodes);
  for (const name of ['data-fit', 'data-wrap', 'data-stack'])
    for (const element of all(root, `[${name}]`)) element.removeAttribute(name);
}

/** Returns the number of columns of a table of data, or 0 for a table that only lays out the message. */
function dataColumns(table: HTMLTableElement): number {
  if (table.getAttribute('role') === 'presentation' || table.querySelector('table')) return 0;
  const columns = [...table.rows].map(row => [...row.cells].filter(cell => cell.textContent?.trim()).length);
  const most = columns.reduce((a, b) => Math.max(a, b), 0);
  return most >= 6 || (most >= 3 && table.rows.length > 1) ? most : 0;
}

function scroll(tables: HTMLElement[]) {
  for (const table of tables) {
    const box = table.ownerDocument.createElement('div');
    box.dataset.scroll = '';
    box.tabIndex = 0;
    table.replaceWith(box);
    box.append(table);
  }
}

function scrollCrowdedTables(root: HTMLElement, width: number) {
  scroll(
    all<HTMLTableElement>(root, 'table').filter(
      table => table.offsetWidth > width && dataColumns(table) * minColumnWidth > width,
    ),
  );
}

function narrowWideBoxes(root: HTMLElement, width: number) {
  for (const box of unscrolled(root, 'body, body *').filter(box => box.offsetWidth > width)) box.dataset.fit = 'wide';
  root.setAttribute('data-reflow', '');
}

/** Boxes that fit alone may not fit side by side, or inside the padding around them. */
function makeBoxesFluid(root: HTMLElement) {
  const boxes = unscrolled(root, ':is(table, img, [style*="width"]):not([data-fit], td, th, tr, col)').map(box => ({
    box,
    width: box.offsetWidth,
  }));
  for (const { box, width } of boxes.filter(({ width }) => width >= minFluidWidth)) {
    box.style.setProperty('--fit-width', `${width}px`);
    box.dataset.fit = 'fluid';
  }
}

function wrapLongLines(root: HTMLElement, width: number) {
  const hasLongWord = (element: HTMLElement) =>
    [...element.childNodes].some(node => node.nodeType === Node.TEXT_NODE && longWord.test(node.nodeValue ?? ''));
  const isLongLine = (element: HTMLElement) =>
    element.scrollWidth + element.offsetWidth > width && /^(nowrap|pre)$/.test(getComputedStyle(element).whiteSpace);
  for (const element of unscrolled(root, 'body, body *').filter(element => hasLongWord(element) || isLongLine(element)))
    element.dataset.wrap = '';
}

function sticksOut(root: HTMLElement, element: HTMLElement): boolean {
  const [outer, inner] = [root.getBoundingClientRect(), element.getBoundingClientRect()];
  return inner.right > outer.right + 1 || inner.left < outer.left - 1;
}

/** Reports whether a table sticks out, or pushes out a table around it. */
function widensTheMessage(root: HTMLElement, table: HTMLElement): boolean {
  const outer = table.parentElement?.closest('table');
  return sticksOut(root, table) || (!!outer && widensTheMessage(root, outer));
}

function scrollRemainingTables(root: HTMLElement) {
  scroll(
    unscrolled<HTMLTableElement>(root, 'table').filter(
      table => dataColumns(table) > 0 && widensTheMessage(root, table),
    ),
  );
}

function stackColumns(root: HTMLElement) {
  for (const row of unscrolled<HTMLTableRowElement>(root, 'tr').filter(
    row => row.cells.length > 1 && sticksOut(root, row),
  ))
    row.dataset.stack = '';
}
