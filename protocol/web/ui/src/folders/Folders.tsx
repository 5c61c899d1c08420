// The folders in the side bar.
import './folders.css';
import { number } from '../core/format';
import { ownerOf } from '../core/ids';
import { mailboxName, may, ownerName, roleOf, shortName, wholeTree } from '../core/mailboxes';
import { withParts } from '../core/parts';
import { remembered } from '../core/preferences';
import { href } from '../core/router';
import type { Mailbox } from '../core/types';
import { common } from '../core/words';
import { IconButton } from '../kit/Button';
import { Icon } from '../kit/Icon';
import { Menu, type MenuItem } from '../kit/Menu';
import { destroy, mark } from '../mail/actions';
import type { Target } from '../mail/selection';
import { view } from '../mail/view';
import { t as mailWords } from '../mail/words';
import { dropZone, startDrag } from './drag';
import { deleteFolder, editFolder } from './manage';
import { t } from './words';

const collapsed = remembered<string[]>('collapsed', []);

const below = (parentId: string | null, owner = ownerOf(parentId)) => wholeTree.value.filter(m => m.parentId === parentId && ownerOf(m.id) === owner);
const isOpen = (id: string) => !collapsed.value.includes(id);
const toggle = (id: string) => (collapsed.value = isOpen(id) ? [...collapsed.value, id] : collapsed.value.filter(other => other !== id));
const items = (folders: Mailbox[], depth = 0) => folders.map(folder => <Folder key={folder.id} folder={folder} depth={depth} />);

export function Folders() {
  const special = below(null).filter(roleOf);
  return (
    <div class="sidebar-folders">
      <ul>
        {items(special.slice(0, 1))}
        <li>
          <a class="nav-link" href={href('mail', 'starred')} aria-current={view.value?.path[1] === 'starred' && 'page'}><Icon name="star" />{mailWords.starred}</a>
        </li>
        {items(special.slice(1))}
      </ul>
      <div class="row folders-title" {...dropZone()}>
        <span class="grow">{t.folders}</span>
        <IconButton icon="plus" label={t.create} onClick={() => editFolder(undefined, null)} />
      </div>
      <ul>{items(below(null).filter(m => !roleOf(m)))}</ul>
      {[...new Set(wholeTree.value.flatMap(m => ownerOf(m.id) ?? []))].map(owner => <Shared key={owner} owner={owner} />)}
    </div>
  );
}

/** The folders of a shared mailbox, or those that a colleague shares. */
function Shared({ owner }: { owner: string }) {
  const name = ownerName(owner);
  const open = isOpen(owner);
  const unread = wholeTree.value.filter(m => ownerOf(m.id) === owner && (m.role ?? 'inbox') === 'inbox').reduce((sum, m) => sum + m.unreadEmails, 0);
  return (
    <div role="group" aria-label={name} class="shared-folders">
      <button type="button" class="nav-link folders-title" aria-expanded={open} onClick={() => toggle(owner)}>
        <Icon name={open ? 'down' : 'right'} />
        <span class="grow clip" title={name}>{name}</span>
        {!open && unread > 0 && <span class="count">{number(unread)}<span class="sr-only"> {t.unread}</span></span>}
      </button>
      {open && <ul>{items(below(null, owner))}</ul>}
    </div>
  );
}

const everythingIn = ({ id }: Mailbox, also = {}): Target =>
  ({ view: { path: ['mail', id], filter: { inMailbox: id, ...also }, mailboxId: id, hidden: [] }, conversations: [], allBut: true });

function menuOf(folder: Mailbox): (MenuItem | false)[] {
  const { id } = folder;
  const role = roleOf(folder);
  return [
    folder.unreadEmails > 0 && may(folder, 'maySetSeen') && { icon: 'read', label: t.allRead, run: () => mark(everythingIn(folder, { notKeyword: '$seen' }), '$seen', true) },
    may(folder, 'mayCreateChild') && { icon: 'plus', label: t.createInside, run: () => editFolder(undefined, id) },
    !ownerOf(id) && { icon: 'person', label: t.share, run: () => withParts(parts => parts.shareFolder(folder)) },
    !role && may(folder, 'mayRename') && { icon: 'edit', label: t.edit, run: () => editFolder(folder, folder.parentId) },
    !role && may(folder, 'mayDelete') && { icon: 'trash', label: common.delete, danger: true, run: () => deleteFolder(folder) },
    (role === 'trash' || role === 'junk') && folder.totalEmails > 0 && may(folder, 'mayRemoveItems') && { icon: 'trash', label: t.empty, danger: true, run: () => destroy(everythingIn(folder)) },
  ];
}

function Folder({ folder, depth }: { folder: Mailbox; depth: number }) {
  const { id } = folder;
  const role = roleOf(folder);
  const name = mailboxName(folder);
  const children = below(id);
  const open = isOpen(id);
  const menu = menuOf(folder);
  const count = role === 'drafts' ? folder.totalEmails : role === 'trash' || role === 'sent' ? 0 : folder.unreadEmails;
  return (
    <li>
      <div class="folder" style={`--depth:${Math.min(depth, 5)}`} {...dropZone(folder)}>
        {children.length > 0 && <IconButton class="folder-toggle" icon={open ? 'down' : 'right'} label={t.children(name)} aria-expanded={open} onClick={() => toggle(id)} />}
        <a class="nav-link" href={href('mail', ownerOf(id) ? id : (role ?? id))} aria-current={view.value?.mailboxId === id && 'page'} draggable={!role && may(folder, 'mayRename')}
          onDragStart={event => startDrag(event, folder, name)}>
          <Icon name={role ?? 'folder'} />
          <span class="grow clip" title={name}>{shortName(folder)}</span>
          {count > 0 && <span class="count">{number(count)}{role !== 'drafts' && <span class="sr-only"> {t.unread}</span>}</span>}
        </a>
        {menu.some(Boolean) && <Menu context label={t.options(name)} items={menu} />}
      </div>
      {open && children.length > 0 && <ul>{items(children, depth + 1)}</ul>}
    </li>
  );
}
