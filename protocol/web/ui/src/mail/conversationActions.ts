// The one list of conversation actions. It feeds the action bar, the context menu and the shortcuts.
// Add an action here, or to `actions` in more.ts if the first screen does not need its code.
import { type ConversationAction, parts } from '../core/parts';
import { common } from '../core/words';
import { allows, mayMove } from '../folders/rights';
import type { MenuItem } from '../kit/Menu';
import { hasUnread, isStarred, mark, move, moveByChoice, remove, roleIn, toggleStar } from './actions';
import type { Target } from './selection';
import { t } from './words';

const always = () => true;
const within =
  (...roles: string[]) =>
  (target: Target) =>
    roles.includes(roleIn(target) ?? '');
const outside =
  (...roles: string[]) =>
  (target: Target) =>
    !within(...roles)(target);
const moveTo = (role: 'inbox' | 'archive' | 'junk') => (target: Target) => move(target, role);
const movable =
  (where: 'inbox' | 'archive' | 'junk' | 'trash', offered: (target: Target) => boolean) => (target: Target) =>
    offered(target) && mayMove(target, where);
const maySetSeen = (target: Target) => allows(target, 'maySetSeen');
const starred = (on: boolean) => (target: Target) => isStarred(target) === on && allows(target, 'maySetKeywords');
const setSeen = (seen: boolean) => (target: Target) => mark(target, '$seen', seen);
const anyUnread = (target: Target) => !!target.allBut || target.conversations.some(c => hasUnread(c.emails));

const builtIn: ConversationAction[] = [
  {
    icon: 'archive',
    label: () => t.archive,
    keys: ['e'],
    offered: movable('archive', outside('archive')),
    button: outside('junk', 'trash'),
    run: moveTo('archive'),
  },
  {
    icon: 'inbox',
    label: () => t.toInbox,
    offered: movable('inbox', within('archive', 'trash')),
    button: always,
    run: moveTo('inbox'),
  },
  {
    icon: 'inbox',
    label: () => t.notJunk,
    keys: ['!'],
    offered: movable('inbox', within('junk')),
    button: always,
    run: moveTo('inbox'),
  },
  {
    icon: 'trash',
    label: () => common.delete,
    keys: ['#', 'Delete'],
    offered: movable('trash', outside('trash')),
    button: always,
    run: remove,
  },
  {
    icon: 'trash',
    label: () => t.destroy,
    keys: ['#', 'Delete'],
    offered: movable('trash', within('trash')),
    button: always,
    run: remove,
  },
  {
    icon: 'junk',
    label: () => t.junk,
    keys: ['!'],
    offered: movable('junk', outside('junk', 'sent', 'drafts')),
    button: always,
    run: moveTo('junk'),
  },
  { icon: 'move', label: () => t.move, keys: ['v'], offered: mayMove, button: always, run: moveByChoice },
  {
    icon: 'read',
    label: () => t.markRead,
    keys: ['Shift+I'],
    offered: target => anyUnread(target) && maySetSeen(target),
    run: setSeen(true),
  },
  { icon: 'mail', label: () => t.markUnread, keys: ['Shift+U'], offered: maySetSeen, run: setSeen(false) },
  { icon: 'star', label: () => t.star, keys: ['s'], offered: starred(false), run: toggleStar },
  { icon: 'star', label: () => t.unstar, keys: ['s'], offered: starred(true), run: toggleStar },
];

export const allActions = () => [...builtIn, ...(parts.value?.actions ?? [])];

/** Returns the actions that apply to the target. */
export const actionsFor = (target: Target) => allActions().filter(action => action.offered?.(target) ?? true);

export const menuItem = ({ icon, label, run }: ConversationAction, target: Target): MenuItem => ({
  icon,
  label: label(),
  run: () => run(target),
});
