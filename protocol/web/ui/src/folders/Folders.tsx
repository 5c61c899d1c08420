// The folders in the side bar.
import './folders.css';
import { number } from '../core/format';
import { mailboxName, mailboxTree, roleOf } from '../core/mailboxes';
import { remembered } from '../core/preferences';
import { href } from '../core/router';
import type { Mailbox } from '../core/types';
import { common } from '../core/words';
import { IconButton } from '../kit/Button';
import { Icon } from '../kit/Icon';
import { Menu } from '../kit/Menu';
import { destroy, mark } from '../mail/actions';
import type { Target } from '../mail/selection';
import { view } from '../mail/view';
import { t as mailWords } from '../mail/words';
import { dropZone, startDrag } from './drag';
import { deleteFolder, editFolder } from './manage';
import { t } from './words';

const collapsed = remembered<string[]>('collapsed', []);

const below = (parentId: string | null) => mailboxTree.value.filter(m => m.parentId === parentId);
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
    </div>
  );
}

const everythingIn = ({ id }: Mailbox, also = {}): Target =>
  ({ view: { path: ['mail', id], filter: { inMailbox: id, ...also }, mailboxId: id, hidden: [] }, conversations: [], allBut: true });

function Folder({ folder, depth }: { folder: Mailbox; depth: number }) {
  const { id } = folder;
  const role = roleOf(folder);
  const name = mailboxName(folder);
  const children = below(id);
  const open = !collapsed.value.includes(id);
  const count = role === 'drafts' ? folder.totalEmails : role === 'trash' || role === 'sent' ? 0 : folder.unreadEmails;
  const toggle = () => (collapsed.value = open ? [...collapsed.value, id] : collapsed.value.filter(other => other !== id));
  return (
    <li>
      <div class="folder" style={`--depth:${Math.min(depth, 5)}`} {...dropZone(folder)}>
        {children.length > 0 && <IconButton class="folder-toggle" icon={open ? 'down' : 'right'} label={t.children(name)} aria-expanded={open} onClick={toggle} />}
        <a class="nav-link" href={href('mail', role ?? id)} aria-current={view.value?.mailboxId === id && 'page'} draggable={!role}
          onDragStart={event => startDrag(event, folder, name)}>
          <Icon name={role ?? 'folder'} />
          <span class="grow clip" title={name}>{name}</span>
          {count > 0 && <span class="count">{number(count)}{role !== 'drafts' && <span class="sr-only"> {t.unread}</span>}</span>}
        </a>
        <Menu context label={t.options(name)} items={[
          folder.unreadEmails > 0 && { icon: 'read', label: t.allRead, run: () => mark(everythingIn(folder, { notKeyword: '$seen' }), '$seen', true) },
          { icon: 'plus', label: t.createInside, run: () => editFolder(undefined, id) },
          !role && { icon: 'edit', label: t.edit, run: () => editFolder(folder, folder.parentId) },
          !role && { icon: 'trash', label: common.delete, danger: true, run: () => deleteFolder(folder) },
          (role === 'trash' || role === 'junk') && folder.totalEmails > 0 && { icon: 'trash', label: t.empty, danger: true, run: () => destroy(everythingIn(folder)) },
        ]} />
      </div>
      {open && children.length > 0 && <ul>{items(children, depth + 1)}</ul>}
    </li>
  );
}
