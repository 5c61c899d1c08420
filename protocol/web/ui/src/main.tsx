// The first script: what the first screen needs, in at most 60 KB compressed. Everything else is reached from more.ts.
import './kit/tokens.css';
import './kit/base.css';
import { render } from 'preact';
import { showUnreadCount } from './app/badge';
import { followBrand } from './core/brand';
import { installStyles, loadParts } from './core/build';
import { loadSession, session } from './core/jmap';
import { listen } from './core/push';
import { fail } from './kit/toast';
import { followNews } from './mail/news';
import { App } from './shell/App';
import { onShortcut } from './shortcuts/shortcuts';

installStyles();
followBrand(() => session.value?.username);
render(<App />, document.getElementById('app')!);
document.addEventListener('keydown', onShortcut);
loadSession().then(followNews).then(listen, fail);
loadParts();
showUnreadCount();
