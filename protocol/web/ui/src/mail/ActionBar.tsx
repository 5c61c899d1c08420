import { IconButton } from '../kit/Button';
import { Menu, type MenuItem } from '../kit/Menu';
import { actionsFor, menuItem } from './conversationActions';
import type { Target } from './selection';
import { t } from './words';

/** The buttons for the selected conversations, or for the open one. */
export function ActionBar({ target, more = [] }: { target: Target; more?: MenuItem[] }) {
  const actions = actionsFor(target);
  const buttons = actions.filter(action => action.button?.(target));
  const others = actions.filter(action => !buttons.includes(action));
  return (
    <div class="row action-bar">
      {buttons.map(({ icon, label, run }) => <IconButton key={label} icon={icon} label={label()} onClick={() => run(target)} />)}
      <Menu label={t.more} items={[...others.map(action => menuItem(action, target)), ...more]} />
    </div>
  );
}
