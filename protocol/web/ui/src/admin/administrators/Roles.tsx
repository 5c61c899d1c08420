import { href } from '../../core/router';
import { common } from '../../core/words';
import type { Role } from '../api.gen';
import { domainChoices } from '../domains/address';
import { AddButton, askForm, change, Checkbox, confirm, me, ofAll, Select, Show, Table, terms, TextField, useRead, verbatim, type PartBinder } from '../kit';
import { t } from './words';

type Scope = Pick<Role, 'site' | 'domains'>;

export const scopeText = ({ site, domains }: Scope) => (site ? t.site : domains?.join(', '));

export const roleText = (role: Role) => (role.helpdesk ? `${t.helpdesk}: ${role.site ? t.allDomains : scopeText(role)}` : scopeText(role));

export function ScopeFields({ field, choices, all = t.site }: { field: PartBinder<Required<Scope>>; choices: string[]; all?: string }) {
  const [site, domains] = [field('site'), field('domains')];
  const tick = (name: string, on: boolean) => domains.onValue(choices.filter(other => (other === name ? on : domains.value.includes(other))));
  return (
    <>
      {ofAll() && <Select label={t.scope} value={site.value ? 'site' : 'some'} onValue={to => site.onValue(to === 'site')} options={[['some', t.some], ['site', all]]} />}
      {!site.value && (
        <fieldset>
          <legend>{terms.domain}</legend>
          {choices.map(name => <Checkbox label={name} value={domains.value.includes(name)} onValue={on => tick(name, on)} />)}
        </fieldset>
      )}
    </>
  );
}

/** To the API no domains mean all, which a form without a tick must not. */
export function chosenDomains({ site, domains }: Required<Scope>): string[] {
  if (!site && !domains.length) throw new Error(t.chooseDomain);
  return site ? [] : domains;
}

const isOwn = (address: string) => address === me.value?.name;

export async function editRole(role?: Role, address = role?.address ?? '') {
  const choices = await domainChoices();
  const saved = await askForm({
    title: address || t.add,
    initial: { address, site: !!role?.site, domains: role?.domains ?? [], kind: role?.helpdesk ? 'helpdesk' : 'administrator' },
    fields: (field, values) => (
      <>
        {!address && <TextField label={t.account} required inputMode="email" {...verbatim} {...field('address')} />}
        {isOwn(values.address) && <p class="notice warning">{t.ownRole}</p>}
        <Select label={t.role} hint={values.kind === 'helpdesk' ? t.helpdeskHint : undefined} options={[['administrator', t.administrator], ['helpdesk', t.helpdesk]]} {...field('kind')} />
        <ScopeFields field={field} choices={choices} all={values.kind === 'helpdesk' ? t.allDomains : t.site} />
      </>
    ),
    submit: ({ kind, ...values }) => change('role.set', { ...values, domains: chosenDomains(values), helpdesk: kind === 'helpdesk' || undefined }),
  });
  if (saved && isOwn(saved.address)) location.replace(location.pathname);
}

async function takeRole({ address }: Role) {
  if (!(await confirm({ title: `${t.takeRole}: ${address}?`, text: isOwn(address) ? t.ownRole : t.staysUser, action: t.takeRole, danger: true }))) return;
  await change('role.remove', { address });
  if (isOwn(address)) location.replace('/');
}

export const Roles = () => (
  <div class="section stack">
    <Show of={useRead('role.list')}>{roles => (
      <Table rows={roles} id={r => r.address} empty={terms.none} search={r => `${r.address} ${roleText(r)}`}
        columns={[[t.account, r => <a href={href('accounts', r.address)}>{r.address}</a>], [t.scope, roleText]]}
        actions={r => [{ label: common.edit, run: () => editRole(r) }, { label: t.takeRole, danger: true, run: () => takeRole(r) }]}>
        <AddButton run={editRole}>{t.add}</AddButton>
      </Table>
    )}</Show>
  </div>
);
