import { useState } from 'preact/hooks';
import { Checkbox, TextField } from '../kit';
import { t } from './words';

/** The fields in which a user chooses a password. `chosen` returns it, or throws what is wrong with it. */
export function useNewPassword(minLength: number) {
  const [password, setPassword] = useState('');
  const [again, setAgain] = useState('');
  // A Vietnamese keyboard turns "aa" into "â" both times, and the user cannot see that.
  const [shown, setShown] = useState(false);
  const field = {
    type: shown ? 'text' : 'password',
    required: true,
    spellcheck: false,
    autocapitalize: 'none',
    autocomplete: 'new-password',
  } as const;
  return {
    /** The attributes for another password field of the same form. */
    field,
    fields: (
      <>
        <TextField
          {...field}
          label={t.newPassword}
          name="new"
          hint={t.atLeast(minLength)}
          value={password}
          onValue={setPassword}
        />
        <TextField {...field} label={t.repeatPassword} name="again" value={again} onValue={setAgain} />
        <Checkbox label={t.showPasswords} value={shown} onValue={setShown} />
      </>
    ),
    chosen() {
      if ([...password].length < minLength) throw new Error(t.atLeast(minLength));
      if (password !== again) throw new Error(t.notTheSame);
      return password;
    },
  };
}
