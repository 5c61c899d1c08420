// The settings' tab for all that leads into the account.
import { useEffect, useRef } from 'preact/hooks';
import type { Screen } from '../core/parts';
import { Button, fail, Pending, Section, toast, useLoad } from '../kit';
import { AccessPaths } from './AccessPaths';
import { Factors } from './Factors';
import { loadOverview, usage, type SectionProps } from './overview';
import { Password } from './Password';
import { Item } from './pieces';
import { Programs } from './Programs';
import { Recovery } from './Recovery';
import { selfService } from './withPassword';
import { t } from './words';
import './security.css';

export const securitySettings: Screen = { id: 'security', icon: 'lock', title: () => t.security, View: Security };

function Security() {
  const loaded = useLoad(loadOverview);
  const busy = useRef(false);
  const heading = useRef<HTMLElement | null>(null);
  // The button that was pressed may have gone with its row. The focus then stays in that section.
  useEffect(() => {
    if (!heading.current || document.activeElement !== document.body) return;
    heading.current.tabIndex = -1;
    heading.current.focus();
  }, [loaded.value]);
  if (!loaded.value) return <Pending of={loaded} />;

  // A double click must not make two sets of recovery codes, of which only one works.
  const act: SectionProps['act'] = change => async event => {
    if (busy.current) return;
    busy.current = true;
    heading.current = (event.target as Element).closest('section')!.querySelector('h2');
    await change().catch(fail);
    busy.current = false;
    loaded.reload();
  };
  const props = { overview: loaded.value, act };
  return (
    <>
      <Password {...props} />
      <Factors {...props} />
      <Recovery {...props} />
      <Programs {...props} kind="appPasswords" />
      <Sessions {...props} />
      <Programs {...props} kind="tokens" />
      <AccessPaths {...props} />
    </>
  );
}

function Sessions({ overview: { sessions, thisSession }, act }: SectionProps) {
  const ending = (method: string, args?: object) => act(() => selfService(method, args).then(() => toast(t.loggedOut)));
  return (
    <Section title={t.sessions}>
      <ul class="items">
        {sessions.map(s => (
          <Item key={s.id} name={s.label || t.unknownBrowser} detail={usage(s)}
            {...(s.id === thisSession ? { badge: t.thisBrowser } : { action: t.logOut, onClick: ending('Session/remove', { id: s.id }) })} />
        ))}
      </ul>
      {sessions.length > 1 && <Button icon="logout" onClick={ending('Session/removeOthers')}>{t.logOutOthers}</Button>}
    </Section>
  );
}
