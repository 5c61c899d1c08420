// Settings > Notifications.
import { signal } from '@preact/signals';
import type { Screen } from '../core/parts';
import { Button, Form, fail, Section } from '../kit';
import { status, supported, turnOff, turnOn } from './notifications';
import { t } from './words';

export const appSettings: Screen = {
  id: 'notifications',
  icon: 'bell',
  title: () => t.notifications,
  View: AppSettings,
};

/** Chromium's offer to install the app. It can be used once. */
const offer = signal<Event & { prompt?: () => Promise<unknown> }>();
addEventListener('beforeinstallprompt', event => {
  offer.value = event;
});

function install() {
  offer.peek()?.prompt?.().catch(fail);
  offer.value = undefined;
}

function AppSettings() {
  const off = status.value === 'off';
  const installed = matchMedia('(display-mode: standalone)').matches;
  return (
    <>
      <Section title={t.newMailTitle} hint={t.hint}>
        {supported ? (
          <Form action={off ? t.turnOn : t.turnOff} onSubmit={off ? turnOn : turnOff}>
            <p role="status" class={status.value === 'failed' ? 'notice warning' : undefined}>
              <strong>{t[status.value]}</strong>
            </p>
            <p class="muted">{t.lasts}</p>
          </Form>
        ) : (
          <p class="notice">{t.unsupported}</p>
        )}
      </Section>
      <Section title={t.appTitle} hint={t.appHint}>
        {offer.value && !installed ? (
          <Button icon="download" onClick={install}>
            {t.install}
          </Button>
        ) : (
          <p>{installed ? t.installed : t.howTo}</p>
        )}
      </Section>
    </>
  );
}
