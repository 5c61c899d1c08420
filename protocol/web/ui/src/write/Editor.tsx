// Writing HTML, with Squire. Whatever enters it passes clean.ts.
import './editor.css';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import Squire from 'squire-rte';
import { fail } from '../kit';
import { clean, imageTypes, ownClasses } from './clean';
import { onBeforeInput, onKey, tidyRightAfterDeleting, zeroWidthSpace } from './keys';
import { escapeHTML, htmlToText, inert } from './text';
import { Toolbar } from './Toolbar';

interface Props {
  label: string;
  /** What the editor begins with. For another text, make another editor. */
  html: string;
  /** `byUser` is false where the editor has only put the given HTML into its own form. */
  onHTML: (html: string, byUser: boolean) => void;
  /** Takes an image for the text and gives its address, or nothing if it is refused. */
  addImage: (file: File) => Promise<string | undefined>;
  /** May change the images of cleaned HTML before it enters. */
  onEnter?: (fragment: DocumentFragment) => void;
  /** Gives an address under which an image that has none can be shown. */
  imageURL?: (image: HTMLImageElement) => Promise<string> | undefined;
}

export function Editor(props: Props) {
  const root = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  const shown = useRef<string | undefined>(undefined);
  const [squire, setSquire] = useState<Squire>();
  latest.current = props;

  function report(editor: Squire, byUser: boolean) {
    const html = htmlOf(editor);
    if (html !== shown.current) latest.current.onHTML((shown.current = html), byUser);
    for (const image of editor.getRoot().querySelectorAll<HTMLImageElement>('img:not([src])')) {
      // An image that cannot be had keeps its placeholder.
      latest.current.imageURL?.(image)?.then(url => (image.src = url), () => {});
    }
  }

  useLayoutEffect(() => {
    const editor = newSquire(root.current!, fragment => latest.current.onEnter?.(fragment));
    tidyRightAfterDeleting(editor);
    // Squire's own event passes over some changes, and none may be missed.
    const observer = new MutationObserver(() => report(editor, true));
    observer.observe(root.current!, { subtree: true, childList: true, characterData: true, attributes: true });
    setSquire(editor);
    editor.setHTML(props.html);
    report(editor, false);
    return () => {
      observer.disconnect();
      editor.destroy();
    };
  }, []);

  async function insertImages(files: File[]) {
    for (const file of files) {
      const source = await props.addImage(file).catch(fail);
      if (source) squire!.focus().insertHTML(`<img src="${source}" alt="${escapeHTML(file.name)}" style="max-width:100%">`);
    }
  }

  /** Images go into the text, where they were dropped. Other files are left to whoever is around the editor. */
  function onFiles(event: ClipboardEvent | DragEvent) {
    const files = filesIn(event);
    if (!files.length || !files.every(file => imageTypes.includes(file.type))) return;
    event.preventDefault();
    event.stopPropagation();
    const place = event instanceof DragEvent && document.caretRangeFromPoint?.(event.clientX, event.clientY);
    if (place && root.current!.contains(place.startContainer)) squire!.setSelection(place);
    insertImages(files);
  }

  return (
    <div class="editor">
      <div class="editor-paper" onPasteCapture={onFiles} onDropCapture={onFiles}
        onKeyDownCapture={event => onKey(squire!, event)} onBeforeInputCapture={event => onBeforeInput(squire!, event)}>
        <div ref={root} class="editor-text" role="textbox" aria-multiline="true" aria-label={props.label} tabIndex={0} />
      </div>
      {squire && <Toolbar squire={squire} onImages={insertImages} />}
    </div>
  );
}

function newSquire(root: HTMLElement, onEnter: (fragment: DocumentFragment) => void): Squire {
  return new Squire(root, {
    classNames: ownClasses,
    undo: { documentSizeThreshold: 20_000, undoLimit: 100 },
    toPlainText: htmlToText,
    sanitizeToDOMFragment(html) {
      const fragment = clean(html);
      onEnter(fragment);
      return document.importNode(fragment, true);
    },
  });
}

/** The text without what only serves to show it. Squire's getHTML would take the handles off an image while it is being resized. */
function htmlOf(squire: Squire): string {
  const root = squire.getRoot();
  const handles = root.querySelector('.squire-image-resize-container')?.outerHTML ?? '';
  return root.innerHTML.replace(handles, '').replace(/(<img [^>]*) src="blob:[^"]*"/g, '$1').replaceAll(zeroWidthSpace, '');
}

/** The files that were pasted or dropped. Word and Excel put a picture of the copied text beside the text, which is not what was meant. */
export function filesIn(event: ClipboardEvent | DragEvent): File[] {
  if (event instanceof DragEvent) return event.dataTransfer!.getData('text/html').includes('data-source=') ? [] : [...event.dataTransfer!.files];
  return inert(event.clipboardData!.getData('text/html')).textContent!.trim() ? [] : [...event.clipboardData!.files];
}
