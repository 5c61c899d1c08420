// Which task a setting belongs to.

/** The prefixes of each group. A full name takes a setting out of the group of its prefix. */
const members: Record<string, string[]> = {
  general: ['site', 'notifications'],
  mailboxes: ['account', 'mailbox', 'archive', 'legal_hold', 'calendar'],
  login: ['auth', 'web.session_idle', 'web.remembered_session_idle', 'web.password_recovery', 'web.help_contact'],
  clients: ['clients', 'web', 'address_book'],
  sending: [
    'outbound',
    'smtp.max_message_bytes',
    'smtp.max_recipients',
    'smtp.rate_per_account',
    'smtp.trusted_networks',
  ],
  delivery: ['delivery', 'queue', 'fetch', 'webhook'],
  spam: ['spam', 'filtering.dmarc_action', 'filtering.trusted_arc_sealers', 'filtering.spamd', 'filtering.rspamd'],
  filtering: ['filtering'],
  tls: ['tls', 'mta_sts', 'reports'],
  backup: ['backup', 'tier', 'replica'],
  health: ['health', 'trace', 'audit', 'drill'],
  cluster: ['cluster', 'frontends', 'resolver'],
  smtp: ['smtp'],
  imap: ['imap', 'pop3'],
};

const groupWith = (member: string) => Object.keys(members).find(group => members[group].includes(member));

export const groupOf = (name: string) => groupWith(name) ?? groupWith(name.split('.')[0]) ?? 'other';
