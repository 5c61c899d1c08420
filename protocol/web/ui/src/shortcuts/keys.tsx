// How keys become shortcuts, and the list that shows them.
import './shortcuts.css';
import { shortcutsOn } from '../core/preferences';
import { ask, Dialog } from '../kit/Dialog';
import { Checkbox } from '../kit/fields';
import { collects } from '../kit/typeAhead';
import { t } from './words';

/** Only those that are named "next" and "previous" repeat while their key is held. */
export type Shortcut<Name = string> = [name: Name, keys: string[], run: () => unknown];

export function meantForSomethingElse(event: KeyboardEvent): boolean {
  const target = event.target as HTMLElement;
  const typing = event.isComposing || event.keyCode === 229 || target.isContentEditable || target.matches('input:not([type=checkbox]), textarea, select, option');
  const besideTheShell = target.ownerDocument === document && target !== document.body && !target.closest('.shell');
  return typing || besideTheShell || event.defaultPrevented || !!document.querySelector(':modal');
}

const sequenceMs = 2000;
let prefix = { key: '', until: 0 };

export function runShortcut(event: KeyboardEvent, shortcuts: Shortcut[]) {
  if (meantForSomethingElse(event) || collects(event) || event.key === 'Shift') return;
  if (!shortcutsOn.value || ((event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState('AltGraph'))) return;

  const key = !/^[a-z]$/i.test(event.key) ? event.key : event.shiftKey ? `Shift+${event.key.toUpperCase()}` : event.key.toLowerCase();
  const pressed = Date.now() < prefix.until ? `${prefix.key} ${key}` : key;
  // What follows a Backspace at once is a Vietnamese keyboard's correction, and fits no shortcut.
  prefix = { key, until: key === 'g' || key === '*' ? Date.now() + sequenceMs : key === 'Backspace' ? Date.now() + 100 : 0 };
  const [name, , run] = shortcuts.find(([, keys]) => keys.includes(pressed)) ?? [];
  if (!run || (event.repeat && name !== 'next' && name !== 'previous')) return;
  event.preventDefault();
  run();
}

export function listShortcuts(shortcuts: Shortcut[], labels: Record<string, string>) {
  ask(close => (
    <Dialog title={t.help} wide onClose={close}>
      <dl class="shortcuts">
        {shortcuts.map(([name, keys]) => (
          <div class="row">
            <dt class="grow">{labels[name] ?? name}</dt>
            <dd>{keys.map((sequence, i) => [i > 0 && ` ${t.or} `, sequence.split(' ').map((key, j) => [j > 0 && ` ${t.after} `, <kbd>{key}</kbd>])])}</dd>
          </div>
        ))}
      </dl>
      <ShortcutsSwitch />
    </Dialog>
  ));
}

export const ShortcutsSwitch = () => <Checkbox label={t.use} hint={t.hint} value={shortcutsOn.value} onValue={on => (shortcutsOn.value = on)} />;
