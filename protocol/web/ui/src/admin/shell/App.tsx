// The administrators' pages as a whole.
import { loginNeeded } from '../../core/http';
import { phone } from '../../core/preferences';
import { href, route } from '../../core/router';
import { Banners } from '../../shell/frame';
import { EnrolmentBanner } from '../../login/Enrol';
import { Gate } from '../../shell/Gate';
import { ScreenView, useArrival, useTitle } from '../../shell/ScreenView';
import { t as shell } from '../../shell/words';
import { Copyable, Dialogs, Icon, me, Pending, read, Toasts, useLoad, type AdminScreen, type ApiError, type Loaded } from '../kit';
import { resources } from '../resources/described';
import { Sidebar, TopBar } from './Navigation';
import { myScreens } from './places';
import { t } from './words';

async function identify() {
  const before = me.peek()?.name;
  try {
    const identity = await read('whoami');
    // During an upgrade, an older node may get this request. The other screens work without it.
    if (!resources.peek().length && identity.methods?.includes('resource.list')) resources.value = await read('resource.list').catch(() => []);
    me.value = identity;
  } catch (error) {
    me.value = undefined;
    throw error;
  } finally {
    // Somebody else has logged in, and must not see what this page holds.
    if (before && before !== me.peek()?.name) location.reload();
  }
}

export function App() {
  const identity = useLoad(identify, [loginNeeded.value]);
  return (
    <>
      <div class="shell admin">
        <Banners>{me.value && <EnrolmentBanner />}</Banners>
        <TopBar />
        {!phone.value && <Sidebar />}
        <main tabIndex={-1}>{me.value ? <Content /> : <Outside identity={identity} />}</main>
      </div>
      {loginNeeded.value && <Gate user={me.value?.name} />}
      <Dialogs />
      <Toasts />
    </>
  );
}

function Outside({ identity }: { identity: Loaded<void> }) {
  switch ((identity.error as ApiError | undefined)?.status) {
    case 403:
      return <div class="empty"><Icon name="lock" /><h1>{t.noRole}</h1><p>{t.firstRole}</p><Copyable text="quorumail role set ADDRESS --all" /></div>;
    case 503:
      return <div class="empty"><Pending of={identity} /><p>{t.noMajority}</p><Copyable text="quorumail status" /></div>;
    default:
      return <Pending of={identity} />;
  }
}

function Content() {
  const [place, id] = route.value;
  const screen = myScreens().find(screen => screen.id === place);
  if (!screen) return <p class="empty">{shell.nowhere}</p>;
  return id && screen.Detail ? <DetailView key={href(place, id)} screen={screen} id={id} /> : <ScreenView key={place} screen={screen} />;
}

function DetailView({ screen, id }: { screen: AdminScreen; id: string }) {
  const title = screen.detailTitle?.(id) ?? id;
  const Detail = screen.Detail!;
  useTitle(title);
  return (
    <div class="screen">
      <a class="button quiet" href={href(screen.id)}><Icon name="back" />{screen.title()}</a>
      <h1 ref={useArrival()} tabIndex={-1}>{title}</h1>
      <div class="stack"><Detail id={id} /></div>
    </div>
  );
}
