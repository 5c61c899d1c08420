// The page as a whole.
import './shell.css';
import { outdated, reload } from '../core/build';
import { loginNeeded, stalled } from '../core/http';
import { session } from '../core/jmap';
import { parts } from '../core/parts';
import { phone } from '../core/preferences';
import { route } from '../core/router';
import { Button } from '../kit/Button';
import { Dialogs } from '../kit/Dialog';
import { Pending } from '../kit/load';
import { fail, Toasts } from '../kit/toast';
import { listing } from '../mail/listing';
import { Mail } from '../mail/Mail';
import { showsMail } from '../mail/view';
import { Gate } from './Gate';
import { ScreenView } from './ScreenView';
import { Sidebar } from './Sidebar';
import { TopBar } from './TopBar';
import { t } from './words';

export const App = () => (
  <>
    {session.value ? <Shell /> : <Banners />}
    {loginNeeded.value && <Gate />}
    <Dialogs />
    <Toasts />
  </>
);

function Shell() {
  const Composer = parts.value?.Composer;
  return (
    <>
      <div class="shell">
        <Banners />
        <TopBar />
        {!phone.value && <Sidebar />}
        <main tabIndex={-1}><Content /></main>
      </div>
      {Composer && <Composer />}
    </>
  );
}

function Content() {
  if (showsMail.value) return listing.value ? <Mail key={listing.value} list={listing.value} /> : <Pending />;
  const loaded = parts.value;
  if (!loaded) return <Pending />;
  if (route.value[0] === 'settings') return <loaded.Settings />;
  const screen = loaded.screens.find(({ id }) => id === route.value[0]);
  return screen ? <ScreenView key={screen.id} screen={screen} /> : <p class="empty">{t.nowhere}</p>;
}

const Banners = () => (
  <div class="banners" role="status">
    {stalled.value > 0 && <p>{t.stalled}</p>}
    {outdated.value && <p>{t.outdated} <Button kind="quiet" onClick={() => reload().catch(fail)}>{t.reload}</Button></p>}
  </div>
);
