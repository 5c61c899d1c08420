// Choosing a folder by typing a part of its name.
import { useState } from 'preact/hooks';
import { fold } from '../core/format';
import { createMailbox, mailboxLabel, roleOf, wholeTree } from '../core/mailboxes';
import type { Mailbox } from '../core/types';
import { ask, Dialog } from '../kit/Dialog';
import { TextField } from '../kit/fields';
import { Icon } from '../kit/Icon';
import { moveFocus } from '../kit/Menu';
import { explain } from '../kit/toast';
import { t } from './words';

export const pickFolder = (title: string, offered: (mailbox: Mailbox) => boolean) =>
  ask<Mailbox>(close => <Dialog title={title} onClose={close}><Picker folders={wholeTree.value.filter(offered)} pick={close} /></Dialog>);

function Picker({ folders, pick }: { folders: Mailbox[]; pick: (mailbox: Mailbox) => void }) {
  const [text, setText] = useState('');
  const [error, setError] = useState('');
  const name = text.trim().normalize();
  const found = folders.filter(folder => fold(mailboxLabel(folder)).includes(fold(name)));
  const isNew = name && !name.includes('/') && !wholeTree.value.some(folder => fold(mailboxLabel(folder)) === fold(name));
  function pickFirst(event: Event) {
    event.preventDefault();
    if (name && found.length) pick(found[0]);
  }
  return (
    <form class="stack" onSubmit={pickFirst}
      onKeyDown={event => event.key.startsWith('Arrow') && moveFocus(event, [...event.currentTarget.querySelectorAll<HTMLElement>('input, button')])}>
      <TextField label={t.find} placeholder={t.find} hideLabel autocomplete="off" value={text} onValue={setText} error={error} />
      <div class="folder-choices">
        {found.map(folder => (
          <button key={folder.id} type="button" class="menu-item" onClick={() => pick(folder)}>
            <Icon name={roleOf(folder) ?? 'folder'} />{mailboxLabel(folder)}
          </button>
        ))}
        {isNew && (
          <button type="button" class="menu-item" onClick={() => createMailbox(name, null).then(pick, thrown => setError(explain(thrown)))}>
            <Icon name="plus" />{t.createNamed(name)}
          </button>
        )}
      </div>
    </form>
  );
}
