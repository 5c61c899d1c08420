import { common } from '../core/words';
import { IconButton } from '../kit/Button';
import { Menu, type MenuItem } from '../kit/Menu';
import { hasUnread, isStarred, mark, move, moveByChoice, remove, roleIn, toggleJunk, toggleStar } from './actions';
import type { Target } from './selection';
import { t } from './words';

/** The buttons for the ticked conversations, or for the open one. */
export function ActionBar({ target, more = [] }: { target: Target; more?: MenuItem[] }) {
  const role = roleIn(target) ?? '';
  const unread = target.allBut || target.conversations.some(c => hasUnread(c.emails));
  return (
    <div class="row action-bar">
      {role === 'junk' ? <IconButton icon="inbox" label={t.notJunk} onClick={() => toggleJunk(target)} />
        : role === 'archive' || role === 'trash' ? <IconButton icon="inbox" label={t.toInbox} onClick={() => move(target, 'inbox')} />
        : <IconButton icon="archive" label={t.archive} onClick={() => move(target, 'archive')} />}
      <IconButton icon="trash" label={role === 'trash' ? t.destroy : common.delete} onClick={() => remove(target)} />
      {!['junk', 'sent', 'drafts'].includes(role) && <IconButton icon="junk" label={t.junk} onClick={() => toggleJunk(target)} />}
      <IconButton icon="move" label={t.move} onClick={() => moveByChoice(target)} />
      <Menu label={t.more} items={[
        unread && { icon: 'read', label: t.markRead, run: () => mark(target, '$seen', true) },
        { icon: 'mail', label: t.markUnread, run: () => mark(target, '$seen', false) },
        { icon: 'star', label: isStarred(target) ? t.unstar : t.star, run: () => toggleStar(target) },
        ...more,
      ]} />
    </div>
  );
}
