import { number } from '../../core/format';
import { go } from '../../core/router';
import { common } from '../../core/words';
import type { Domain } from '../api.gen';
import { addAccount } from '../accounts/forms';
import { t as accounts } from '../accounts/words';
import { ActionButton, AddButton, askForm, Badge, change, changed, Checkbox, confirmRemoval, Facts, may, ofAll, Show, terms, TextField, useRead, verbatim } from '../kit';
import { Keys } from './Keys';
import { Records } from './Records';
import { t } from './words';

export const DomainState = ({ domain }: { domain: Domain }) => (domain.suspended ? <Badge tone="warning">{t.suspended}</Badge> : <Badge tone="good">{t.active}</Badge>);

const edit = ({ name, catch_all, suspended }: Domain) => askForm({
  title: name,
  initial: { catch_all, suspended },
  fields: field => (
    <>
      <TextField label={t.catchAll} hint={t.catchAllHint} inputMode="email" {...verbatim} {...field('catch_all')} />
      {ofAll() && <Checkbox label={t.suspended} hint={t.suspendedHint} {...field('suspended')} />}
    </>
  ),
  submit: values => change('domain.set', { name, ...changed({ catch_all, suspended }, values) }),
});

const remove = async (name: string) => (await confirmRemoval(name, t.removal, () => change('domain.remove', { name }))) && go('domains');

export const DomainDetail = ({ id }: { id: string }) => (
  <Show of={useRead('domain.show', { name: id })}>{domain => (
    <>
      <div class="section stack">
        <Facts of={[[terms.state, <DomainState domain={domain} />], [t.accounts, number(domain.accounts)], [t.catchAll, domain.catch_all || t.nobody]]} />
        <div class="row wrap tools">
          <AddButton run={() => addAccount(domain.name)}>{accounts.add}</AddButton>
          <ActionButton run={() => edit(domain)}>{common.edit}</ActionButton>
          {may('domain.remove') && <ActionButton kind="danger" run={() => remove(domain.name)}>{terms.remove}</ActionButton>}
        </div>
      </div>
      <Records domain={domain.name} />
      <Keys domain={domain.name} />
    </>
  )}</Show>
);
