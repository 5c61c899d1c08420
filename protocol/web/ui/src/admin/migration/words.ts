import { words } from '../../core/words';

export const t = words('admin.migration', {
  title: 'Migration',
  intro:
    'Copy mail from another IMAP server while it is still in use. After you have changed the MX records, run a final sync to fetch the rest. No message is copied twice, and you can close this page at any time.',
  add: 'New migration',
  empty: 'No migrations yet.',
  account: 'Account',
  removedAccount: 'Removed account',
  progress: 'Progress',
  messagesOf: '{1} of {2} messages',
  newInRun: 'New in the last run: {1}',
  failedItems: 'Not copied: {1}',
  paused: 'Paused: {1}',
  stop: 'Stop',
  stopAll: 'Stop all',
  retry: 'Retry',
  retryAll: 'Retry failed and stopped',
  sync: 'Fetch new mail',
  final: 'Final sync',
  finalAll: 'Final sync for all',
  finalDoes: [
    'Fetches the remaining mail of {1} account. If nothing fails, the stored password for the old server is deleted. Do this when new mail no longer arrives at the old server.',
    'Fetches the remaining mail of {1} accounts. Where nothing fails, the stored password for the old server is deleted. Do this when new mail no longer arrives at the old server.',
  ],
  edit: 'Change and restart',
  removeDoes:
    'The migration stops, and the stored password for the old server is deleted. The copied mail stays in the account.',
  clear: 'Remove finished',
  report: 'Report',
  reportEmpty: 'The last run had no problems.',
  reportCut: 'Showing {1} of {2} entries.',
  where: 'Folder or message',
  reason: 'Reason',
});

/** The states of a migration. */
export const states: Record<string, string> = words('admin.migration.states', {
  waiting: 'Waiting',
  running: 'Copying',
  stopped: 'Stopped',
  failed: 'Failed',
  copied: 'Copied',
  finished: 'Finished',
});

export const kinds: Record<string, string> = words('admin.migration.kinds', {
  failed: 'Not copied',
  doubtful: 'Possibly incomplete',
  note: 'Note',
});

/** What to do about a failure, by its cause. */
export const causes: Record<string, string> = words('admin.migration.causes', {
  connection: 'The old server cannot be reached. Check its name, port and encryption, and the firewall.',
  certificate: 'The old server’s certificate is not trusted. Choose “Change and restart” to review it.',
  login: 'The old server rejected the login. Check the user name and password.',
  quota: 'The account is full. Raise its quota, then retry.',
  'password-lost': 'The stored password cannot be read. Choose “Change and restart” to enter it again.',
  other: 'The mail could not be read or stored.',
});

export const form = words('admin.migration.form', {
  start: 'Start migration',
  server: 'Old server',
  serverHint:
    'Host name, with a port if it is not the standard one. Gmail is imap.gmail.com and needs an app password. Microsoft 365 is outlook.office365.com.',
  security: 'Encryption',
  automatic: 'TLS (STARTTLS on port 143)',
  none: 'None: passwords can be intercepted',
  login: 'Log in with',
  own: 'Each account’s password',
  master: 'A master user (Dovecot, Cyrus, Zimbra)',
  application: 'A Microsoft 365 application',
  masterUser: 'Master user',
  tenant: 'Tenant',
  clientId: 'Client ID',
  clientSecret: 'Client secret',
  scope: 'Accounts',
  one: 'One account',
  many: 'A list of accounts',
  address: 'Account on this server',
  user: 'User name on the old server',
  userHint: 'Leave empty if it is the same address.',
  password: 'Password on the old server',
  list: 'CSV file',
  listHint:
    'With a header row and the columns address, user (if it differs) and password. The accounts must exist here.',
  listTooLarge: 'The file is too large for a list of accounts.',
  more: 'More options',
  exclude: 'Folders to leave out',
  excludeHint: 'One per line. * matches any text.',
  ignoreQuota: 'Copy even if the account exceeds its quota',
  test: 'Test connection',
  works: 'Logged in for {1}. Folders: {2}; messages: {3}.',
  inList: 'Accounts in the list: {1}.',
  notTrusted: 'The certificate was not accepted, so no password was sent.',
});
