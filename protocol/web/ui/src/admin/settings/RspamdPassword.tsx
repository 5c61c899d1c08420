// A secret among the settings. It has a method of its own, which never returns it.
import { useState } from 'preact/hooks';
import { common } from '../../core/words';
import { ActionButton, change, confirmRemoval, Form, secretInput, TextField, toast } from '../kit';
import { t } from './words';

const store = (password: string) => change('spam.rspamd-password', { password });

export function RspamdPassword() {
  const [password, setPassword] = useState('');
  async function save() {
    await store(password);
    setPassword('');
    toast(common.saved);
  }
  return (
    <div class="setting">
      <div>
        <b>{t.rspamdPassword}</b>
        <p class="muted">{t.rspamdPasswordHelp}</p>
      </div>
      <div class="stack">
        <Form onSubmit={save}>
          <TextField
            label={t.rspamdPassword}
            hideLabel
            required
            {...secretInput}
            value={password}
            onValue={setPassword}
          />
        </Form>
        <ActionButton run={() => confirmRemoval(t.rspamdPassword, '', () => store(''))}>{t.removeSecret}</ActionButton>
      </div>
    </div>
  );
}
