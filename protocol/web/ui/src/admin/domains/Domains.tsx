import { go, href } from '../../core/router';
import { common } from '../../core/words';
import type { Domain } from '../api.gen';
import { AddButton, askForm, change, Checkbox, fail, may, Noted, Select, Show, Table, terms, TextField, useRead, verbatim, type AdminScreen } from '../kit';
import { DomainDetail, DomainState } from './Domain';
import { AccountCount, Allocation } from './Quota';
import { t as quota } from './quotaWords';
import { t } from './words';

async function addDomain(existing: Domain[]) {
  const primaries = existing.filter(d => !d.alias_of).map(({ name }): [string, string] => [name, t.aliasOf(name)]);
  const added = await askForm({
    title: t.add,
    action: common.add,
    initial: { typed: '', aliasOf: '', sign: true },
    fields: field => (
      <>
        <TextField label={terms.domain} hint={t.nameHint} required inputMode="url" {...verbatim} {...field('typed')} />
        {primaries.length > 0 && <Select label={t.kind} hint={t.aliasHint} options={[['', t.ownAccounts], ...primaries]} {...field('aliasOf')} />}
        <Checkbox label={t.sign} hint={t.signHint} {...field('sign')} />
      </>
    ),
    async submit({ typed, aliasOf, sign }) {
      const name = typed.trim().toLowerCase().replace(/^@|\.$/g, '');
      await change('domain.add', { name, alias_of: aliasOf || undefined });
      // The domain is there now, so the form must close whatever becomes of the keys.
      if (sign) await change('dkim.create', { domain: name }).catch(fail);
      return name;
    },
  });
  if (added) go('domains', added);
}

const Domains = () => (
  <Show of={useRead('domain.list')}>{domains => (
    <Table rows={domains} id={d => d.name} search={d => d.name} empty={t.domainFirst} columns={[
      [terms.domain, d => <Noted note={d.alias_of && t.aliasOf(d.alias_of)}><a href={href('domains', d.name)}>{d.name}</a></Noted>],
      [t.accounts, d => (d.alias_of ? null : <AccountCount domain={d} />)],
      domains.some(d => d.quota?.storage_bytes) && [quota.allocated, d => <Allocation domain={d} />],
      [terms.state, d => <DomainState domain={d} />],
    ]}>
      {may('domain.add') && <AddButton run={() => addDomain(domains)}>{t.add}</AddButton>}
    </Table>
  )}</Show>
);

const globe = { path: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18c-5 5-5 13 0 18 5-5 5-13 0-18M3 12h18' };

export const domainsScreen: AdminScreen = { id: 'domains', key: 'd', icon: globe, title: () => t.domains, View: Domains, Detail: DomainDetail, forDomains: true };
