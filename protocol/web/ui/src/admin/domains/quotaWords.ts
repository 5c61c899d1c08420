import { words } from '../../core/words';

export const t = words('admin.domainQuota', {
  limits: 'Limits',
  change: 'Change limits',
  unlimited: 'This domain has no limits.',
  emptyHint: 'Leave a field empty for no limit. Domain administrators cannot change these limits.',
  maxAccounts: 'Maximum number of accounts',
  storage: 'Total storage',
  defaultQuota: 'Default quota',
  maxQuota: 'Maximum quota',
  storageHint: 'The quotas of all accounts together cannot exceed this.',
  defaultHint: 'For accounts without a quota of their own.',
  maxHint: 'For one account. Higher existing quotas are capped at this.',
  allocated: 'Allocated storage',
  used: 'Storage used',
});
