import { words } from '../../core/words';

export const t = words('admin.settings', {
  hint: 'Changes take effect on all nodes within a second.',
  onlyChanged: 'Show only modified settings',
  changed: 'Modified',
  value: 'Value',
  empty: '(empty)',
  byDefault: 'Default:',
  range: 'Allowed:',
  units: 's: seconds, m: minutes, h: hours, d: days.',
  reset: 'Reset to default',
  force: 'Save even though the check failed',
});

/** Headings by the prefix of a setting's standard name, in display order. */
export const groups: Record<string, string> = words('admin.settings.groups', {
  site: 'General',
  health: 'Alerts and weekly report',
  cluster: 'Maintenance and upgrades',
  frontends: 'Front ends',
  account: 'Accounts',
  mailbox: 'Mailboxes',
  backup: 'Backups',
  clients: 'Mail clients',
  spam: 'Spam filtering',
  filtering: 'Antivirus and content filtering',
  outbound: 'Sending limits',
  delivery: 'Delivery',
  queue: 'Mail queue',
  notifications: 'Bounces and notifications',
  reports: 'DMARC and TLS reports',
  trace: 'Message trace',
  audit: 'Audit log',
  auth: 'Authentication',
  web: 'Webmail',
  tls: 'TLS certificates',
  mta_sts: 'Inbound TLS policy (MTA-STS)',
  smtp: 'SMTP',
  imap: 'IMAP',
  pop3: 'POP3',
  resolver: 'DNS resolver for the LAN',
  address_book: 'Address book (LDAP)',
});
