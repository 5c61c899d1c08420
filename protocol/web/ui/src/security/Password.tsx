import { useState } from 'preact/hooks';
import { saveEverything } from '../core/build';
import { loginNeeded } from '../core/http';
import { call, type JmapError } from '../core/jmap';
import { ask, Button, Dialog, Form, Section, TextField } from '../kit';
import { passwordChanged } from '../login/Login';
import { t as login } from '../login/words';
import { useNewPassword } from './newPassword';
import type { SectionProps } from './overview';
import { selfService, Username } from './withPassword';
import { t } from './words';

export const Password = ({ overview, act }: SectionProps) => (
  <Section title={login.password} hint={overview.passwordElsewhere ? t.passwordElsewhere : t.passwordHint}>
    {!overview.passwordElsewhere && (
      <Button onClick={act(() => ask(close => <ChangeDialog least={overview.minPasswordLength} close={close} />))}>{t.changePassword}</Button>
    )}
  </Section>
);

function ChangeDialog({ least, close }: { least: number; close: () => void }) {
  const [current, setCurrent] = useState('');
  const { field, fields, chosen } = useNewPassword(least);
  async function change() {
    const password = chosen();
    await selfService('Password/confirm', { password: current });
    await saveEverything();
    passwordChanged.value = true;
    try {
      await call('Password/set', { password });
      loginNeeded.value = true;
    } catch (error) {
      passwordChanged.value = false;
      // If the answer was lost, the request is repeated after the login with the new password, in a session that has not confirmed it.
      if ((error as JmapError).type !== 'passwordRequired') throw error;
    }
    close();
  }
  return (
    <Dialog title={t.changePassword} onClose={close}>
      <Form onSubmit={change} onCancel={close}>
        <Username />
        <TextField {...field} label={t.currentPassword} name="current" autocomplete="current-password" value={current} onValue={setCurrent} />
        {fields}
      </Form>
    </Dialog>
  );
}
