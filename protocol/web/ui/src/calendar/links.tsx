// The addresses for other apps: secret subscription links, the free/busy URL for Outlook, and CalDAV.
import { useState } from 'preact/hooks';
import { call, session } from '../core/jmap';
import { ask, Button, confirm, Dialog, Form, fail, RadioGroup, Section, toast } from '../kit';
import { Secret, showOnce } from '../security/pieces';
import { withPassword } from '../security/withPassword';
import { refresh } from './store';
import type { Calendar } from './types';
import { sharing, links as t } from './words';

type Level = 'read' | 'freeBusy';

/** A calendarId of null stands for the free/busy URL. */
async function createLink(calendarId: string | null, level: Level): Promise<string> {
  const { path } = await withPassword(() => call<{ path: string }>('CalendarLink/create', { calendarId, level }));
  refresh();
  return location.origin + path;
}

async function destroyLink(calendarId: string | null): Promise<boolean> {
  if (!(await confirm({ title: `${t.revoke}?`, text: t.stopsWorking, action: t.revoke, danger: true }))) return false;
  await call('CalendarLink/destroy', { calendarId }).finally(refresh);
  toast(t.revoked);
  return true;
}

export const showLink = (calendar: Calendar) => ask(close => <LinkDialog calendar={calendar} close={close} />);

function LinkDialog({ calendar, close }: { calendar: Calendar; close: () => void }) {
  const [level, setLevel] = useState<Level>('read');
  const exists = calendar['quorumail:hasLink'];
  const title = t.title(calendar.name);
  async function create() {
    const url = await createLink(calendar.id, level);
    close();
    showOnce(title, t.subscribe, url);
  }
  return (
    <Dialog title={title} onClose={close}>
      <Form action={exists ? t.replace : t.create} onSubmit={create} onCancel={close}>
        <p>{t.hint}</p>
        <RadioGroup<Level>
          label={t.shows}
          value={level}
          onValue={setLevel}
          options={[
            ['read', sharing.read],
            ['freeBusy', sharing.freeBusy],
          ]}
        />
        {exists && <p class="notice">{t.exists}</p>}
        {exists && (
          <Button kind="danger" onClick={() => destroyLink(calendar.id).then(done => done && close(), fail)}>
            {t.revoke}
          </Button>
        )}
      </Form>
    </Dialog>
  );
}

const createFreeBusyURL = async () => showOnce(t.freeBusy, t.enterInOutlook, await createLink(null, 'freeBusy'));

export const showAddresses = () =>
  ask(close => (
    <Dialog title={t.otherApps} onClose={close}>
      <Section title="CalDAV" hint={t.calDAVHint(session.value?.username ?? '')}>
        <Secret text={`${location.origin}/dav/`} />
      </Section>
      <Section title={t.freeBusy} hint={t.freeBusyHint}>
        <div class="row wrap">
          <Button onClick={() => createFreeBusyURL().catch(fail)}>{t.create}</Button>
          <Button kind="quiet" onClick={() => destroyLink(null).catch(fail)}>
            {t.revoke}
          </Button>
        </div>
      </Section>
    </Dialog>
  ));
