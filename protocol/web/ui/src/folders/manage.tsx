// Making, renaming, moving and deleting folders.
import { useState } from 'preact/hooks';
import { ownerOf } from '../core/ids';
import { set } from '../core/jmap';
import { allMailboxes, createMailbox, lineage, loadMailboxes, mailboxLabel, may, wholeTree } from '../core/mailboxes';
import { go } from '../core/router';
import type { Mailbox } from '../core/types';
import { common } from '../core/words';
import { ask, confirm, Dialog } from '../kit/Dialog';
import { Form, Select, TextField } from '../kit/fields';
import { fail, toast } from '../kit/toast';
import { movePatch } from '../mail/actions';
import { inTurn, patchEmails, reportFinal } from '../mail/changes';
import { allIds } from '../mail/rows';
import { view } from '../mail/view';
import { destination } from './rights';
import { t } from './words';

export const hasChildren = (folder: Mailbox) => allMailboxes.value.some(m => m.parentId === folder.id);
/** A folder stays in its account, and cannot be moved into itself. */
export const mayHold = (parent?: Mailbox, folder?: Mailbox) =>
  may(parent, 'mayCreateChild') && (!folder || ownerOf(parent?.id) === ownerOf(folder.id)) && !lineage(parent).some(m => m.id === folder?.id);

async function save(folder: Mailbox | undefined, name: string, parentId: string | null) {
  if (!name || name.includes('/')) throw new Error(t.badName);
  const siblings = allMailboxes.value.filter(m => m.parentId === parentId && ownerOf(m.id) === ownerOf(folder?.id ?? parentId));
  if (siblings.some(m => m.id !== folder?.id && m.name === name)) throw new Error(t.taken(name));
  if (!folder) return createMailbox(name, parentId);
  await set('Mailbox', { update: { [folder.id]: { name, parentId } } });
  return loadMailboxes();
}

export async function moveFolder(folder: Mailbox, parentId: string | null) {
  await save(folder, folder.name, parentId);
  toast(t.moved, { action: { label: common.undo, run: () => save(folder, folder.name, folder.parentId).catch(fail) } });
}

/** Without a folder it makes one. */
export const editFolder = (folder: Mailbox | undefined, parentId: string | null) =>
  ask(close => <FolderForm folder={folder} parentId={parentId} close={() => close()} />);

function FolderForm({ folder, parentId, close }: { folder?: Mailbox; parentId: string | null; close: () => void }) {
  const [name, setName] = useState(folder?.name ?? '');
  const [parent, setParent] = useState(parentId ?? '');
  const parents = wholeTree.value.filter(m => m.id === parentId || mayHold(m, folder)).map((m): [string, string] => [m.id, mailboxLabel(m)]);
  return (
    <Dialog title={folder ? t.edit : t.create} onClose={close}>
      <Form onSubmit={() => save(folder, name.trim().normalize(), parent || null).then(close)} onCancel={close}>
        <TextField label={t.name} autocomplete="off" value={name} onValue={setName} />
        <Select label={t.parent} value={parent} onValue={setParent} options={!parentId || mayHold(undefined, folder) ? [['', t.top], ...parents] : parents} />
      </Form>
    </Dialog>
  );
}

/** No mail is destroyed: it goes to Trash, and if more has come meanwhile, the server keeps the folder. */
export async function deleteFolder(folder: Mailbox) {
  if (hasChildren(folder)) return toast(t.hasChildren, { error: true });
  const text = folder.totalEmails ? t.toTrash(folder.totalEmails) : undefined;
  if (!(await confirm({ title: t.reallyDelete(folder.name), text, action: common.delete, danger: true }))) return;
  if (view.value?.mailboxId === folder.id) go('mail', 'inbox');
  inTurn(async () => {
    const trash = await destination('trash', folder.id);
    await patchEmails(await allIds({ inMailbox: folder.id }), email => movePatch(email, folder.id, trash));
    await set('Mailbox', { destroy: [folder.id] });
    reportFinal(t.deleted);
  });
}
