// The composer: a window that floats over the page, or an inline reply below the open conversation. On a phone it takes the screen.
import './composer.css';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { phone, remembered } from '../core/preferences';
import { route } from '../core/router';
import { Button, IconButton, Menu } from '../kit';
import { focusOrigin, takeKeys } from '../kit/typeAhead';
import { receiptMenuItem } from '../receipts/request';
import { Attachments, FilePicker } from './Attachments';
import { Body, togglePlain } from './Body';
import { discard, drafts, focusRequests, front, inline, saveAndClose, watchDrafts } from './desk';
import type { Draft } from './draft';
import { filesIn } from './Editor';
import { Header } from './Header';
import { inlinePlace } from './inline';
import { composing } from './keys';
import { ScheduleButton, send } from './send';
import { learnPeople } from './suggestions';
import { enterTypedAhead } from './typedAhead';
import { t } from './words';

const large = remembered<boolean>('largeComposer', false);
const titleOf = (draft: Draft) => draft.content.value.subject.trim() || t.newMessage;
const problemOf = (draft: Draft) => draft.problem.value || draft.saveProblem.value;

export function Composer() {
  useEffect(watchDrafts, []);
  // On a phone Back would otherwise change nothing but what is hidden behind the window.
  useEffect(() => route.subscribe(() => void (phone.peek() && (front.value = undefined))), []);
  const minimized = drafts.value.filter(draft => draft !== front.value);
  const place = inlinePlace.value;
  return (
    <div class={place ? 'desk inline' : 'desk'} style={place && `right:${place.right}px;bottom:${place.bottom}px;width:${place.width}px;--height:${place.height}px`}>
      {minimized.length > 0 && (
        <section class="desk-tabs" aria-label={t.openDrafts}>
          {minimized.map(draft => (
            <div key={draft} class="row">
              <button type="button" class={problemOf(draft) ? 'grow clip field-error' : 'grow clip'} onClick={() => (front.value = draft)}>{titleOf(draft)}</button>
              <IconButton icon="close" label={t.saveAndClose} onClick={() => saveAndClose(draft)} />
            </div>
          ))}
        </section>
      )}
      {front.value && <Window key={front.value} draft={front.value} isInline={!!place} />}
    </div>
  );
}

function Window({ draft, isInline }: { draft: Draft; isInline: boolean }) {
  const frame = useRef<HTMLElement>(null);
  const busy = draft.busy.value;
  const focusBody = useFocus(frame, draft);
  const attach = (files: File[]) => draft.busy.value || files.forEach(file => draft.files.add(file));
  const dragging = useFileDrop(attach);
  useEffect(() => void learnPeople(), []);

  function popOut() {
    inline.value = undefined;
    focusBody();
  }

  function onKeyDown(event: KeyboardEvent) {
    // The shortcuts for reading mail must not act on what lies behind.
    event.stopPropagation();
    // In the open list of a select, Escape closes only that list.
    if (composing(event) || event.defaultPrevented || event.target instanceof HTMLOptionElement) return;
    const command = event.ctrlKey || event.metaKey;
    if (command && event.key === 'Enter') send(draft);
    else if (command && event.key === 's') draft.autosave();
    else if (event.key === 'Escape') saveAndClose(draft);
    else return;
    event.preventDefault();
  }

  return (
    <section ref={frame} class={large.value ? 'composer large' : 'composer'} role={isInline ? undefined : 'dialog'} aria-label={t.writing} tabIndex={-1} onKeyDown={onKeyDown}
      onPaste={event => attach(filesIn(event))}>
      <div class="row composer-title" hidden={isInline}>
        <h2 class="grow clip">{titleOf(draft)}</h2>
        <IconButton icon={{ path: 'M6 17h12' }} label={t.minimize} onClick={() => (front.value = undefined)} />
        {!phone.value && (
          <IconButton icon={{ path: 'M13 5h6v6m0-6L5 19m0-6v6h6' }} label={t.enlarge} aria-pressed={large.value} onClick={() => (large.value = !large.value)} />
        )}
        <IconButton icon="close" label={t.saveAndClose} onClick={() => saveAndClose(draft)} />
      </div>
      <div class="composer-sheet" inert={!!busy}>
        <Header draft={draft} />
        <Body draft={draft} />
        <Attachments draft={draft} onRemoved={focusBody} />
      </div>
      {problemOf(draft) && <p class="notice error" role="alert">{problemOf(draft)}</p>}
      <div class="row composer-actions">
        <Button kind="primary" icon="sent" title="Ctrl+Enter" aria-disabled={!!busy} onClick={() => send(draft)}>{t.send}</Button>
        <ScheduleButton draft={draft} />
        <FilePicker name="files" icon="attach" label={t.attach} onFiles={attach} />
        <span class="grow clip muted"><span role="status">{busy && t[busy]}</span>{!draft.unsaved.value && !busy && draft.emailId && t.saved}</span>
        {!busy && <Menu label={t.options} items={[{ label: draft.content.value.plain ? t.toHTML : t.toPlain, run: () => togglePlain(draft) }, receiptMenuItem(draft)]} />}
        <IconButton icon="trash" label={t.discard} disabled={!!busy} onClick={() => discard(draft)} />
        {isInline && <IconButton icon={{ path: 'M14 4h6v6m0-6-9 9M10 6H5v13h13v-5' }} label={t.popOut} onClick={popOut} />}
        {isInline && <IconButton icon="close" label={t.saveAndClose} onClick={() => saveAndClose(draft)} />}
      </div>
      {dragging && <div class="composer-drop">{t.dropHere}</div>}
    </section>
  );
}

/** Puts the focus where writing goes on, keeps it in the window while that is busy, and gives it back at the end. Returns what focuses the text. */
function useFocus(frame: { current: HTMLElement | null }, draft: Draft) {
  const [opener] = useState(focusOrigin() as HTMLElement | null);
  const find = (selector: string) => frame.current!.querySelector<HTMLElement>(selector)!;
  const text = 'textarea, .editor-text';
  useLayoutEffect(() => {
    frame.current!.querySelector('textarea')?.setSelectionRange(0, 0);
    const giveBack = () => (opener?.isConnected && opener !== document.body ? opener : document.querySelector('main'))?.focus();
    return () => void setTimeout(() => document.activeElement === document.body && giveBack());
  }, []);
  useLayoutEffect(() => {
    const { to, subject } = draft.content.value;
    const first = !to.length ? '[name=to]' : subject ? text : '[name=subject]';
    if (draft.busy.value) frame.current!.focus();
    else takeKeys(typed => frame.current && enterTypedAhead(frame.current, find(first), typed));
  }, [draft.busy.value, focusRequests.value]);
  return () => find(text).focus();
}

/** Takes files that are dropped anywhere on the page, which the browser would leave for them. Returns whether some are being dragged. */
function useFileDrop(attach: (files: File[]) => void): boolean {
  const [dragging, setDragging] = useState(false);
  useLayoutEffect(() => {
    const controller = new AbortController();
    const on = (type: 'dragover' | 'dragleave' | 'drop', capture: boolean, handle: (event: DragEvent) => void) => addEventListener(type, event => {
      if (!event.dataTransfer?.types.includes('Files')) return;
      event.preventDefault();
      handle(event);
    }, { capture, signal: controller.signal });
    on('dragover', true, () => setDragging(true));
    on('dragleave', true, event => setDragging(!!event.relatedTarget));
    on('drop', true, () => setDragging(false));
    on('drop', false, event => attach(filesIn(event)));
    return () => controller.abort();
  }, []);
  return dragging;
}
