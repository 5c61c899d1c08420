// "Must change password at next login".
import { words } from '../../core/words';
import type { Account } from '../api.gen';
import { Checkbox, change, confirm, type MenuItem, type PartBinder } from '../kit';

export const mustChangeWords = words('admin.mustchange', {
  label: 'Must change password at next login',
  hint: 'Mail clients cannot use this password until the user has changed it in webmail.',
  require: 'Require password change',
  effect: 'The user is logged out of webmail. Mail clients cannot log in with the password until it is changed.',
  waive: 'Stop requiring password change',
});
const t = mustChangeWords;

interface Values {
  password: string;
  /** Undefined until the administrator has used the checkbox. */
  mustChange: boolean | undefined;
}

/** By default, a generated password must be changed and a typed one need not be. */
export const mustChange = (values: Values) => values.mustChange ?? !values.password;

export function MustChangeField({ field }: { field: PartBinder<Values> }) {
  const box = field('mustChange');
  const value = mustChange({ password: field('password').value, mustChange: box.value });
  return <Checkbox label={t.label} hint={t.hint} name={box.name} value={value} onValue={box.onValue} />;
}

export function mustChangeAction({ address, must_change_password: required }: Account): MenuItem {
  async function run() {
    if (required || (await confirm({ title: `${t.require}: ${address}`, text: t.effect, action: t.require }))) {
      await change('account.set', { address, must_change_password: !required });
    }
  }
  return { label: required ? t.waive : t.require, run };
}
