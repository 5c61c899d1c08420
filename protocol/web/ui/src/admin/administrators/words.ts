import { words } from '../../core/words';

export const t = words('admin.administrators', {
  administrators: 'Administrators',
  add: 'Add administrator',
  account: 'Account',
  scope: 'Scope',
  site: 'All domains and system settings',
  some: 'Selected domains',
  chooseDomain: 'Select at least one domain.',
  takeRole: 'Revoke role',
  staysUser: 'The account and its mail are not affected.',
  ownRole: 'This is your own role. If you give it up, only another administrator can restore it.',
  tokens: 'API tokens',
  tokensHint:
    'For scripts and applications that use the admin API. A token is revoked when its creator’s password changes.',
  addToken: 'Create token',
  readOnly: 'Read only',
  families: 'Allowed API methods',
  familiesHint: 'For example: account, queue.list. Leave empty to allow all.',
  days: 'Expires after (days)',
  daysHint: 'Leave empty for a token that never expires.',
  expires: 'Expires',
  lasting: 'Never',
  maker: 'Created by',
  revoke: 'Revoke',
  revoking: 'Applications that use this token will stop working immediately.',
  bearer: 'Send this token in the “Authorization: Bearer” header.',
});
