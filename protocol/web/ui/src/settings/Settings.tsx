// The frame around the screens of the settings.
import './settings.css';
import { useEffect } from 'preact/hooks';
import { parts } from '../core/parts';
import { href, route } from '../core/router';
import { common } from '../core/words';
import { Icon } from '../kit';
import { ScreenView } from '../shell/ScreenView';

export function Settings() {
  const screens = parts.value!.settings;
  const current = screens.find(screen => screen.id === route.value[1]) ?? screens[0];
  useEffect(() => void document.querySelector('.settings [aria-current=page]')?.scrollIntoView({ block: 'nearest', inline: 'center' }), [current]);
  return (
    <div class="settings">
      <nav aria-label={common.settings}>
        {screens.map(screen => (
          <a key={screen.id} class="nav-link" href={href('settings', screen.id)} aria-current={screen === current && 'page'}>
            <Icon name={screen.icon} />{screen.title()}
          </a>
        ))}
      </nav>
      <ScreenView key={current.id} screen={current} />
    </div>
  );
}
