// "Set up my phone": an app password for one device, and the codes that carry it there.
import { useEffect, useState } from 'preact/hooks';
import { session } from '../core/jmap';
import type { Screen } from '../core/parts';
import { href } from '../core/router';
import { words } from '../core/words';
import { ask, Button, Dialog, Form, Section, Select, TextField } from '../kit';
import { Secret } from './pieces';
import { addOnce } from './Programs';
import { t as security } from './words';

const t = words('security.devices', {
  title: 'Set up my phone',
  heading: 'Phone or tablet',
  hint: 'Scan a QR code to set up the device with its own app password.',
  device: 'Device name',
  myPhone: 'My phone',
  show: 'Show QR code',
  scanner: 'Scan with',
  camera: 'Camera (iPhone, Android)',
  thunderbird: 'Thunderbird for Android',
  cameraHint: 'Open the link within {1} minutes.',
  thunderbirdHint: 'In the app, choose “Import settings”, then “Scan QR code”.',
  keep: 'Anyone who scans this code can read your mail.',
  code: 'QR code for the phone',
  byHand: 'Or enter your email address and this password manually:',
  here: 'Set up this device',
  expired: 'The code has expired. Devices that are already set up keep working.',
  computer: 'Computer',
  computerHint: 'Thunderbird and Outlook need only your email address and password.',
  servers: 'Server settings',
  lost: 'Lost a device?',
  removeIt: 'Remove its app password',
});

interface Made {
  id: string;
  secret: string;
  link: string;
  linkSeconds: number;
  linkCode: string;
  thunderbirdCode: string;
}

const icon = { path: 'M8 3h8a2 2 0 0 1 2 2v14a2 2 0 0 1-2 2H8a2 2 0 0 1-2-2V5a2 2 0 0 1 2-2zM11 18h2' };

export const phoneSettings: Screen = { id: 'phone', icon, title: () => t.title, View: Phone };

const inLanguage = (link: string) => `${link}&lang=${document.documentElement.lang}`;

function Phone() {
  const [label, setLabel] = useState<string>(t.myPhone);
  async function add() {
    const made = await addOnce<Made>('appPasswords', label.trim(), 'Phone/add', { host: location.host });
    void ask(close => <Codes made={made} close={close} />);
  }
  return (
    <>
      <Section title={t.heading} hint={t.hint}>
        <Form action={t.show} onSubmit={add}>
          <TextField label={t.device} name="label" autocomplete="off" required maxLength={60} value={label} onValue={setLabel} />
        </Form>
      </Section>
      <Section title={t.computer} hint={t.computerHint}>
        <a href={inLanguage(`/setup?address=${encodeURIComponent(session.value!.username)}`)} target="_blank">{t.servers}</a>
      </Section>
      <Section title={t.lost}>
        <a href={href('settings', 'security')}>{t.removeIt}</a>
      </Section>
    </>
  );
}

function Codes({ made, close }: { made: Made; close: () => void }) {
  const [code, setCode] = useState<'linkCode' | 'thunderbirdCode'>('linkCode');
  // The password leaves a forgotten screen when the link ends.
  const [expired, setExpired] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setExpired(true), made.linkSeconds * 1000);
    return () => clearTimeout(timer);
  }, []);
  return (
    <Dialog title={t.title} onClose={close}>
      {expired ? <p role="status">{t.expired}</p> : (
        <>
          <Select label={t.scanner} value={code} onValue={setCode} options={[['linkCode', t.camera], ['thunderbirdCode', t.thunderbird]]} />
          <img class="security-phone-code" src={made[code]} alt={t.code} />
          <p>{code === 'linkCode' ? t.cameraHint(made.linkSeconds / 60) : t.thunderbirdHint} <strong>{t.keep}</strong></p>
          <p class="muted">{t.byHand}</p>
          <Secret text={made.secret} />
        </>
      )}
      <div class="row wrap end">
        {!expired && <a class="button" href={inLanguage(made.link)} target="_blank">{t.here}</a>}
        <Button kind="primary" onClick={() => close()}>{security.done}</Button>
      </div>
    </Dialog>
  );
}
