// A domain's limits, and how much of them is used.
import { number, size } from '../../core/format';
import { gigabyte, quotaOf, quotaText } from '../accounts/forms';
import type { Domain } from '../api.gen';
import { ActionButton, askForm, change, changed, Facts, may, Section, TextField, Usage } from '../kit';
import { t } from './quotaWords';
import { t as domains } from './words';

export function AccountCount({ domain: { accounts, quota } }: { domain: Domain }) {
  return (
    <>
      {number(accounts)}
      {!!quota?.max_accounts && ` / ${number(quota.max_accounts)}`}
    </>
  );
}

export const Allocation = ({ domain: { allocated_bytes = 0, quota } }: { domain: Domain }) =>
  quota?.storage_bytes ? <Usage used={allocated_bytes} limit={quota.storage_bytes} /> : null;

const limitOf = (text: string, unit: number) => Math.max(0, quotaOf(text, unit));

function edit({ name, quota = {} }: Domain) {
  const initial = {
    accounts: quotaText(quota.max_accounts ?? 0, 1),
    storage: quotaText(quota.storage_bytes ?? 0, gigabyte),
    usual: quotaText(quota.default_quota_bytes ?? 0, gigabyte),
    most: quotaText(quota.max_quota_bytes ?? 0, gigabyte),
  };
  const request = (values: typeof initial) => ({
    max_accounts: limitOf(values.accounts, 1),
    storage_bytes: limitOf(values.storage, gigabyte),
    default_quota_bytes: limitOf(values.usual, gigabyte),
    max_quota_bytes: limitOf(values.most, gigabyte),
  });
  return askForm({
    title: `${t.limits}: ${name}`,
    initial,
    fields: field => (
      <>
        <p class="muted">{t.emptyHint}</p>
        <TextField label={t.maxAccounts} inputMode="numeric" {...field('accounts')} />
        <TextField label={`${t.storage} (GB)`} hint={t.storageHint} inputMode="decimal" {...field('storage')} />
        <TextField label={`${t.defaultQuota} (GB)`} hint={t.defaultHint} inputMode="decimal" {...field('usual')} />
        <TextField label={`${t.maxQuota} (GB)`} hint={t.maxHint} inputMode="decimal" {...field('most')} />
      </>
    ),
    submit: values => change('domain.quota.set', { name, ...changed(request(initial), request(values)) }),
  });
}

export function Quota({ domain }: { domain: Domain }) {
  const { quota } = domain;
  return (
    <Section title={t.limits} hint={quota ? undefined : t.unlimited}>
      <Facts
        of={[
          [domains.accounts, <AccountCount domain={domain} />],
          [t.allocated, !!quota?.storage_bytes && <Allocation domain={domain} />],
          [t.used, quota && size(domain.used_bytes ?? 0)],
          [t.defaultQuota, !!quota?.default_quota_bytes && size(quota.default_quota_bytes)],
          [t.maxQuota, !!quota?.max_quota_bytes && size(quota.max_quota_bytes)],
        ]}
      />
      {may('domain.quota.set') && <ActionButton run={() => edit(domain)}>{t.change}</ActionButton>}
    </Section>
  );
}
