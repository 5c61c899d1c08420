// A field of addresses: a combobox after the pattern of WAI-ARIA. Suggestions stand in a list and never in the field itself, because a Vietnamese
// keyboard sets a mark by sending Backspace and the new letter, and that Backspace would take the completion instead of the letter.
import type { ReadonlySignal } from '@preact/signals';
import type { ComponentChildren, TargetedInputEvent } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { suggestGroups, type GroupSuggestion } from '../contacts/groups';
import { isContact } from '../contacts/known';
import { nameOf } from '../core/format';
import type { Address } from '../core/types';
import { announce, Avatar, Icon, IconButton } from '../kit';
import { distinct, formatAddress, isAddress, parseAddresses, shortened } from './addresses';
import { standingOf, type Colleague } from './colleagues';
import { addressesIn, type Addressed, type AddressField } from './content';
import { composing } from './keys';
import { t as labels, RecipientWarnings, warningAbout } from './RecipientWarnings';
import { learnOlder, searchDirectory, suggest, type Outsider } from './suggestions';
import { t } from './words';

const searchPauseMs = 400;
const directoryPauseMs = 80;

/** What holds the addresses: the draft of a message, or the guests of an event. */
interface Draft {
  content: ReadonlySignal<Addressed>;
  change(change: Partial<Addressed>): void;
}

/** What can be done to one field. Each reads the draft anew, as events can follow each other before the field is drawn again. */
function editing(draft: Draft, field: AddressField) {
  const now = () => draft.content.peek();
  const put = (list: Address[], text: string) => draft.change({ [field]: distinct(list), typed: { ...now().typed, [field]: text } });
  const add = (picked: (Address | GroupSuggestion)[]) => {
    const addresses = picked.flatMap(one => ('members' in one ? one.members : one));
    put([...now()[field], ...addresses.map(({ name, email }) => ({ name: name || null, email }))], '');
    announce(t.added(addresses.map(nameOf).join(', ')));
  };
  return {
    add,
    type: (text: string) => put(now()[field], text),
    finish: () => now().typed[field] && add(parseAddresses(now().typed[field]!)),
    remove: (address: Address) => put(distinct(addressesIn(now(), field), [address]), ''),
    reopen: (address: Address) => put(distinct(addressesIn(now(), field), [address]), formatAddress(address)),
  };
}

export function Recipients({ draft, field, label = t[field], children }: { draft: Draft; field: AddressField; label?: string; children?: ComponentChildren }) {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [open, setOpen] = useState(false);
  const [picked, setPicked] = useState<string>();
  const edit = editing(draft, field);
  const { [field]: chosen, typed: { [field]: text = '' } } = draft.content.value;
  const options = open ? [...suggest(text, chosen), ...suggestGroups(text)] : [];
  // A whole address means itself, even where a longer one is known.
  const meant = picked ?? (/@.+\../.test(text) ? text.trim() : options[0]?.email);
  const active = options.findIndex(({ email }) => email === meant);

  useEffect(() => {
    const timer = setTimeout(learnOlder, searchPauseMs, text.trim());
    return () => clearTimeout(timer);
  }, [text]);
  useEffect(() => {
    if (!text.trim()) return undefined;
    const search = new AbortController();
    // One can write without suggestions, so a failure is not told.
    const timer = setTimeout(() => searchDirectory(text, search.signal).catch(() => {}), directoryPauseMs);
    return () => {
      clearTimeout(timer);
      search.abort();
    };
  }, [text]);
  useEffect(() => void document.getElementById(`${id}-${active}`)?.scrollIntoView({ block: 'nearest' }), [active]);

  function onInput({ currentTarget, isComposing }: TargetedInputEvent<HTMLInputElement>) {
    edit.type(currentTarget.value);
    if (!isComposing && /@[^"]*[,;]\s*$/.test(currentTarget.value)) edit.finish();
    setOpen(true);
    setPicked(undefined);
  }

  function onKeyDown(event: KeyboardEvent) {
    const { key } = event;
    if (composing(event) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    if (key === 'ArrowDown' && options.length) setPicked(options[(active + 1) % options.length].email);
    else if (key === 'ArrowUp' && options.length) setPicked(options.at(Math.max(active, 0) - 1)!.email);
    else if (key === 'Escape' && options.length) setOpen(false);
    else if ((key === 'Enter' || key === 'Tab') && options[active]) edit.add([options[active]]);
    else if (key === 'Enter') edit.finish();
    else if (key === 'Backspace' && !input.current!.value && chosen.length && !event.repeat) (input.current!.previousSibling!.lastChild as HTMLElement).focus();
    else return;
    event.preventDefault();
  }

  // The field itself would join the lines of a column from a spreadsheet.
  function onPaste(event: ClipboardEvent) {
    const pasted = event.clipboardData!.getData('text/plain');
    if (text.trim() || !/.@./.test(pasted)) return;
    event.preventDefault();
    edit.add(parseAddresses(pasted));
  }

  function onBlur() {
    setOpen(false);
    // Who looks up an address in another window wants to go on typing.
    if (document.activeElement !== input.current) edit.finish();
  }

  return <>
    <div class="composer-field">
      <label for={id}>{label}</label>
      <div class="recipients grow">
        {chosen.map(address => <Chip key={address.email} address={address} leave={how => { if (how) edit[how](address); input.current!.focus(); }} />)}
        <input key="input" ref={input} id={id} name={field} value={text} type="text" role="combobox" aria-autocomplete="list" aria-expanded={options.length > 0}
          aria-controls={`${id}-list`} aria-activedescendant={active < 0 ? undefined : `${id}-${active}`} aria-description={chosen.map(nameOf).join(', ')}
          autocomplete="off" autocapitalize="off" spellcheck={false} inputMode="email" {...{ onInput, onKeyDown, onPaste, onBlur }} />
      </div>
      {children}
      <Options id={id} options={options} active={active} onPick={address => edit.add([address])} />
    </div>
    <RecipientWarnings addresses={chosen} />
  </>;
}

function Badge({ address }: { address: Address | Colleague | Outsider }) {
  const label = 'members' in address ? labels.group : 'kind' in address ? address.kind !== 'person' && labels[address.kind] : standingOf(address)?.external && labels.external;
  return label ? <span class="badge">{label}</span> : null;
}

const Options = ({ id, options, active, onPick }: { id: string; options: Address[]; active: number; onPick: (address: Address) => void }) => (
  <ul id={`${id}-list`} class="people-options" role="listbox" aria-label={t.suggestions} hidden={!options.length} onMouseDown={event => event.preventDefault()}>
    {options.map((address, i) => (
      <li key={address.email} id={`${id}-${i}`} class="row" role="option" aria-selected={i === active} onClick={() => onPick(address)}>
        <Avatar address={address} />
        <div class="grow">{address.name && <div class="clip">{nameOf(address)}</div>}<div class={address.name ? 'address muted' : 'address'}>{shortened(address.email)}</div></div>
        <Badge address={address} />
      </li>
    ))}
  </ul>
);

/** A finished address. Backspace in the empty field comes here first, so that one too many removes nobody; any letter goes back to the field. */
function Chip({ address, leave }: { address: Address; leave: (how?: 'remove' | 'reopen') => void }) {
  const valid = isAddress(address.email);
  const suspect = valid && !!warningAbout(address);
  // A sender chooses the name that a reply copies. So a long name may hide the address only if the directory or the contacts vouch for it.
  const standing = standingOf(address);
  const vouched = standing?.listed || (standing && !standing.nameOf && isContact(address));
  function onKeyDown(event: KeyboardEvent) {
    if (/^\S$|^Process$/.test(event.key)) return leave();
    if (!/^(Backspace|Delete)$/.test(event.key) || event.repeat) return;
    event.preventDefault();
    leave('remove');
  }
  return (
    <span class={!valid ? 'recipient invalid' : suspect ? 'recipient suspect' : 'recipient'} onKeyDown={onKeyDown}>
      {(!valid || suspect) && <Icon name="junk" />}
      <button type="button" class={vouched ? 'clip' : 'revealed'} title={valid ? address.email : t.malformed(address.email)} onClick={() => leave('reopen')}>
        {address.name && <bdi class="clip">{nameOf(address)} </bdi>}<bdi dir="ltr" class={address.name ? 'address muted' : 'address'}>{shortened(address.email)}</bdi>
      </button>
      <IconButton icon="close" tabIndex={-1} label={t.remove(nameOf(address))} onClick={() => leave('remove')} />
    </span>
  );
}
