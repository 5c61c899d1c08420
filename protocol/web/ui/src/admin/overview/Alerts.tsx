// Who is told when something is wrong.
import { href } from '../../core/router';
import { ActionButton, ask, askForm, change, Dialog, Facts, read, Show, terms, TextField, toast, useRead, verbatim } from '../kit';
import { Card } from './cards';
import { said } from './report';
import { t } from './words';

export function Alerts() {
  const ways = useRead('alert.show');
  return (
    <Card id="alerts" title={t.alerts} link={href('settings', 'health')}>
      <Show of={ways}>{({ mail_to, webhook }) => <Facts of={[[t.mailTo, mail_to?.join(', ') || terms.none], ['Webhook', webhook || terms.none]]} />}</Show>
      <div class="spread">
        <ActionButton run={setWebhook}>{t.setWebhook}</ActionButton>
        <ActionButton run={() => change('alert.test').then(() => toast(t.testSent))}>{t.sendTest}</ActionButton>
        <ActionButton run={showWeek}>{t.weekly}</ActionButton>
      </div>
    </Card>
  );
}

const setWebhook = () => askForm({
  title: t.setWebhook,
  initial: { url: '' },
  fields: field => <TextField label="URL" type="url" hint={t.webhookHint} {...verbatim} {...field('url')} />,
  submit: request => change('alert.webhook', request),
});

async function showWeek() {
  const { text } = await read('alert.weekly');
  await ask(close => <Dialog title={t.weekly} onClose={close}><p class="week">{said(text)}</p></Dialog>);
}
