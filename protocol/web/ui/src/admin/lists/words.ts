import { words } from '../../core/words';

export const t = words('admin.lists', {
  title: 'Import and export',
  importAccounts: 'Import accounts',
  accountsHint:
    'Upload a CSV or Excel (.xlsx) file with columns such as Email, Name, Password and Quota, a user export from Google Workspace, Microsoft 365, Exchange, Kerio, Zimbra or cPanel, or a Dovecot passwd-file. Existing accounts keep their passwords. You can preview the changes first.',
  chooseAccounts: 'Choose accounts file',
  importAliases: 'Import aliases and groups',
  aliasesHint:
    'Upload a CSV or Excel (.xlsx) file with the columns Address and Targets, an /etc/aliases file, or a Postfix virtual map. Import the accounts first.',
  chooseAliases: 'Choose aliases file',
  export: 'Export',
  exportHint: 'Downloads a CSV file without passwords. You can edit it in Excel and import it again.',
  exportAccounts: 'Export accounts',
  exportAliases: 'Export aliases and groups',
  tooLarge: 'The file is larger than 16 MiB. Split it into smaller files.',
  domainOfNames: 'Default domain for usernames',
  encoding: 'Character encoding',
  detected: 'Detect automatically',
  sheet: 'Sheet',
  doubtful: 'With warnings',
  attention: 'Some entries were rejected or need attention.',
  preview: 'Preview. Nothing has been imported yet.',
  busy: 'Importing. Keep this page open.',
  applied: 'Import complete.',
  strengthening:
    'The passwords work now and are being rehashed in the background. If the node stops in the next few minutes, import the file again.',
  saveFirst:
    'Some accounts will get generated passwords. Download them now, because they cannot be shown later. Keep earlier downloads too; if an address is in several files, the newest file applies.',
  savePasswords: 'Download passwords',
  start: 'Import now',
  back: 'Choose another file',
  columns: 'Columns',
  ignored: 'Ignored columns',
  changes: 'changes',
  line: 'Line',
  details: 'Details',
  empty: 'The file has no entries.',
});

export const actions = words('admin.lists.actions', {
  create: 'New',
  change: 'Changed',
  keep: 'Unchanged',
  refuse: 'Rejected',
});

export const passwords = words('admin.lists.passwords', {
  given: 'password from the file',
  hashed: 'imported password hash',
  random: 'generated password',
});

export const columns: Record<string, string> = words('admin.lists.columns', {
  account_control: 'account control',
  active: 'active',
  address: 'address',
  aliases: 'aliases',
  default_quota: 'uses default quota',
  deleted: 'deleted',
  description: 'description',
  domain: 'domain',
  first_name: 'first name',
  forwarding: 'forwarding',
  is_shared: 'shared mailbox',
  kind: 'type',
  last_name: 'last name',
  may_send_as: 'send-as addresses',
  name: 'name',
  password: 'password',
  password_hash: 'password hash',
  password_scheme: 'hash function',
  quota: 'quota',
  quota_messages: 'message limit',
  shared: 'shared name',
  suspended: 'suspended',
  system: 'system mailbox',
  targets: 'targets',
  user_principal_name: 'user principal name',
  user_type: 'user type',
});
