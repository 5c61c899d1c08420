// The address to which "Forgot password?" sends its link.
import { useState } from 'preact/hooks';
import type { JmapError } from '../core/jmap';
import { words } from '../core/words';
import { ask, Button, confirm, Dialog, Form, Section, TextField, toast } from '../kit';
import { t as login } from '../login/words';
import type { SectionProps } from './overview';
import { Item } from './pieces';
import { selfService } from './withPassword';
import { t as security } from './words';

const t = words('recovery', {
  hint: 'If you forget your password, we send a reset link to this address. Two-factor authentication still applies.',
  unavailable: 'Password recovery is not available for your account, so this address is not used.',
  verified: 'Verified',
  add: 'Add recovery email',
  change: 'Change recovery email',
  addressHint: 'Use another address that only you can read, such as your personal email.',
  sendCode: 'Send code',
  codeSent: 'We sent a code to {1}. Enter it within 30 minutes.',
  code: 'Verification code',
  saved: 'Recovery email verified',
  removal: 'You will need an administrator to reset a forgotten password.',
  invalidAddress: 'Enter a valid address that is not a group, a shared mailbox or an address of this account.',
  verificationLimit: 'Too many codes were sent today. Try again tomorrow.',
});

export function Recovery({ overview: { recovery }, act }: SectionProps) {
  const address = recovery?.address;
  if (!recovery || !(address || recovery.available)) return null;
  return (
    <Section title={security.recoveryEmail} hint={recovery.available ? t.hint : t.unavailable}>
      {address && (
        <ul class="items">
          <Item name={address} detail={t.verified} action={security.remove} onClick={act(() => remove(address))} />
        </ul>
      )}
      {recovery.available && (
        <Button onClick={act(() => ask(close => <AddressDialog close={close} />))}>{address ? t.change : t.add}</Button>
      )}
    </Section>
  );
}

async function remove(address: string) {
  const question = { title: security.removeIt(address), text: t.removal, action: security.remove, danger: true };
  if (!(await confirm(question))) return;
  await selfService('RecoveryAddress/remove');
  toast(security.removed);
}

function AddressDialog({ close }: { close: () => void }) {
  const [address, setAddress] = useState('');
  const [sent, setSent] = useState(false);
  async function send() {
    await selfService('RecoveryAddress/begin', { address }).catch((error: JmapError) => {
      const text = { invalidAddress: t.invalidAddress, verificationLimit: t.verificationLimit }[error.type];
      throw text ? new Error(text) : error;
    });
    setSent(true);
  }
  if (sent) return <CodeDialog address={address.trim()} close={close} />;
  return (
    <Dialog title={security.recoveryEmail} onClose={close}>
      <Form action={t.sendCode} onSubmit={send} onCancel={close}>
        <TextField
          label={login.address}
          hint={t.addressHint}
          name="recovery"
          inputMode="email"
          autocomplete="email"
          autocapitalize="none"
          spellcheck={false}
          required
          value={address}
          onValue={setAddress}
        />
      </Form>
    </Dialog>
  );
}

function CodeDialog({ address, close }: { address: string; close: () => void }) {
  const [code, setCode] = useState('');
  async function verify() {
    await selfService('RecoveryAddress/verify', { code }, login.wrongCode);
    close();
    toast(t.saved);
  }
  return (
    <Dialog title={security.recoveryEmail} onClose={close}>
      <Form action={login.verify} onSubmit={verify} onCancel={close}>
        <p>{t.codeSent(address)}</p>
        <TextField
          label={t.code}
          name="code"
          inputMode="numeric"
          autocomplete="one-time-code"
          required
          value={code}
          onValue={setCode}
        />
      </Form>
    </Dialog>
  );
}
