// Creates a contact group, or changes its name and members.
import { useState } from 'preact/hooks';
import { Checkbox, Dialog, Form, TextField } from '../kit';
import { type Card, fullName, saveCard, valuesOf } from './cards';
import { groupNamed, membersOf, membersPatch } from './groups';
import { findContacts, pageSize } from './listed';
import { t } from './words';

export function GroupDialog({ group, close }: { group: Card; close: (saved?: boolean) => void }) {
  const [name, setName] = useState(fullName(group));
  const [search, setSearch] = useState('');
  const [before] = useState(() => new Set(membersOf(group).map(({ uid }) => uid)));
  const [chosen, setChosen] = useState(before);

  function choose(uid: string, wanted: boolean) {
    setChosen(now => new Set(wanted ? [...now, uid] : [...now].filter(other => other !== uid)));
  }

  async function save() {
    const full = name.trim().normalize();
    if (!full) throw new Error(t.noGroupName);
    if ((groupNamed(full) ?? group).uid !== group.uid) throw new Error(t.groupExists(full));
    const added = [...chosen].filter(uid => !before.has(uid));
    const removed = [...before].filter(uid => !chosen.has(uid));
    await saveCard(group, { kind: 'group', name: { full }, ...membersPatch(group, added, removed) });
    close(true);
  }

  const found = findContacts(search).toSorted((a, b) => +before.has(b.card.uid) - +before.has(a.card.uid));
  return (
    <Dialog title={group.id ? t.editGroup : t.addGroup} onClose={close}>
      <Form onSubmit={save} onCancel={close}>
        <TextField label={t.groupName} value={name} onValue={setName} autocomplete="off" />
        <TextField
          type="search"
          label={t.members(chosen.size)}
          placeholder={t.search}
          hint={found.length > pageSize ? t.narrow : undefined}
          value={search}
          onValue={setSearch}
          onKeyDown={event => event.key === 'Enter' && event.preventDefault()}
          autocomplete="off"
        />
        <div class="group-members">
          {found.slice(0, pageSize).map(({ card, title }) => (
            <Checkbox
              key={card.id}
              label={title}
              hint={valuesOf(card, 'emails')[0]}
              value={chosen.has(card.uid)}
              onValue={wanted => choose(card.uid, wanted)}
            />
          ))}
        </div>
      </Form>
    </Dialog>
  );
}
