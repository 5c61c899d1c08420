import { number } from '../../core/format';
import { go, href } from '../../core/router';
import { common } from '../../core/words';
import { AddButton, askForm, change, Checkbox, fail, may, Show, Table, terms, TextField, useRead, verbatim, type AdminScreen } from '../kit';
import { DomainDetail, DomainState } from './Domain';
import { t } from './words';

async function addDomain() {
  const added = await askForm({
    title: t.add,
    action: common.add,
    initial: { typed: '', sign: true },
    fields: field => (
      <>
        <TextField label={terms.domain} hint={t.nameHint} required inputMode="url" {...verbatim} {...field('typed')} />
        <Checkbox label={t.sign} hint={t.signHint} {...field('sign')} />
      </>
    ),
    async submit({ typed, sign }) {
      const name = typed.trim().toLowerCase().replace(/^@|\.$/g, '');
      await change('domain.add', { name });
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
      [terms.domain, d => <a href={href('domains', d.name)}>{d.name}</a>],
      [t.accounts, d => number(d.accounts)],
      [terms.state, d => <DomainState domain={d} />],
    ]}>
      {may('domain.add') && <AddButton run={addDomain}>{t.add}</AddButton>}
    </Table>
  )}</Show>
);

const globe = { path: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18c-5 5-5 13 0 18 5-5 5-13 0-18M3 12h18' };

export const domainsScreen: AdminScreen = { id: 'domains', key: 'd', icon: globe, title: () => t.domains, View: Domains, Detail: DomainDetail, forDomains: true };
