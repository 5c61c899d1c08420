// Making or changing one contact.
import { useState } from 'preact/hooks';
import { Dialog, Form, TextArea, TextField } from '../kit';
import { checkedAddress } from '../write/addresses';
import { fullName, listNames, lists, saveCard, valuesOf, type Card, type List } from './cards';
import { t } from './words';

const keyboards = { emails: 'email', phones: 'tel', organizations: 'text' };

export function CardDialog({ card, close }: { card: Card; close: () => void }) {
  const [name, setName] = useState(fullName(card));
  const [edited, setEdited] = useState(card);

  async function save() {
    if (![name, ...listNames.flatMap(list => valuesOf(edited, list))].join('').trim()) throw new Error(t.empty);
    const changed: Record<string, unknown> = {};
    for (const list of listNames) if (edited[list] !== card[list]) changed[list] = filledEntries(edited, list);
    // The name is not cut into parts: which word is the family's differs from one language to the next.
    if (name !== fullName(card)) changed.name = name.trim() ? { full: name.trim().normalize() } : null;
    await saveCard(card, changed);
    close();
  }

  const fields = (list: List) => keysToShow(edited, list).map((key, i) => {
    const onValue = (text: string) => setEdited(now => ({ ...now, [list]: { ...now[list], [key]: { ...now[list]?.[key], [lists[list]]: text } } }));
    const field = { label: i ? `${t[list]} ${i + 1}` : t[list], value: edited[list]?.[key]?.[lists[list]] ?? '', onValue };
    return list === 'notes' ? <TextArea key={key} {...field} rows={3} /> : <TextField key={key} {...field} inputMode={keyboards[list]} autocomplete="off" />;
  });

  return (
    <Dialog title={card.id ? t.edit : t.add} onClose={close}>
      <Form onSubmit={save} onCancel={close}>
        <TextField label={t.name} value={name} onValue={setName} autocomplete="off" />
        {listNames.map(fields)}
      </Form>
    </Dialog>
  );
}

/** The entries of a list, and one to fill in where there is none, or where people tend to have several. */
function keysToShow(card: Card, list: List): string[] {
  const keys = Object.keys(card[list] ?? {});
  let free = `k${keys.length}`;
  while (keys.includes(free)) free += 'x';
  return !keys.length || ((list === 'emails' || list === 'phones') && valuesOf(card, list).every(Boolean)) ? [...keys, free] : keys;
}

function filledEntries(card: Card, list: List) {
  const entries = Object.entries(card[list]!).flatMap(([key, entry]) => {
    const text = entry[lists[list]]?.trim().normalize();
    return text === '' ? [] : [[key, { ...entry, [lists[list]]: list === 'emails' ? checkedAddress(text) : text }]];
  });
  return entries.length ? Object.fromEntries(entries) : null;
}
