import { phone } from '../../core/preferences';
import { logOut } from '../../login/Login';
import { Brand, Drawer } from '../../shell/frame';
import { LanguageButtons } from '../../shell/LanguageButtons';
import { t as shell } from '../../shell/words';
import { ask, Button, fail, Icon, IconButton, me, Menu } from '../kit';
import { sections } from '../screens';
import { Links, NavigationGroup } from './NavigationGroup';
import { myScreens } from './places';
import { showShortcuts } from './shortcuts';
import { t } from './words';

/** About as many links as a phone shows at once. With more, the groups start collapsed. */
const linksOnPhone = 16;

export function Sidebar() {
  const expanded = sections.value.flatMap(section => (section.collapsed ? [] : section.screens));
  const compact = phone.value && myScreens(expanded).length > linksOnPhone;
  return (
    <nav class="sidebar" aria-label={shell.administration}>
      {sections.value.map(({ title, collapsed, screens }) => {
        const mine = myScreens(screens);
        return mine.length > 0 && (title ? <NavigationGroup title={title()} screens={mine} compact={compact || !!collapsed} /> : <Links screens={mine} />);
      })}
      <a class="nav-link to-mail" href="/"><Icon name="back" />{t.toMail}</a>
    </nav>
  );
}

const openDrawer = () => ask(close => <Drawer label={t.menu} user={me.value?.name} close={() => close()}><Sidebar /></Drawer>);

export function TopBar() {
  return (
    <header class="top-bar row">
      <Button class="skip" onClick={() => document.querySelector('main')!.focus()}>{shell.skip}</Button>
      {phone.value ? <IconButton icon="menu" label={t.menu} onClick={openDrawer} /> : <Brand />}
      <b class="grow">{shell.administration}</b>
      <LanguageButtons />
      {!phone.value && <span class="clip muted">{me.value?.name}</span>}
      <Menu icon="person" label={shell.account} items={[
        { icon: 'keyboard', label: shell.shortcuts, run: showShortcuts },
        { icon: 'logout', label: shell.logOut, run: () => logOut().catch(fail) },
      ]} />
    </header>
  );
}
