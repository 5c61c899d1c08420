import { words } from '../../core/words';

export const t = words('admin.domains', {
  domains: 'Domains',
  add: 'Add domain',
  nameHint: 'The part after the @, such as example.org.',
  sign: 'Sign outgoing mail with DKIM',
  signHint: 'Large providers may reject unsigned mail or treat it as spam.',
  domainFirst: 'No domains yet. Add a domain first.',
  accounts: 'Accounts',
  kind: 'Domain type',
  ownAccounts: 'Domain with its own accounts',
  aliasOf: 'Alias of {1}',
  aliasHint: 'Every address of a domain also works at its alias domains.',
  primary: 'Primary domain',
  aliasDomains: 'Alias domains',
  aliasRemoval: 'Mail for this domain will be rejected. The accounts of its primary domain are not affected.',
  catchAll: 'Catch-all',
  catchAllHint: 'Receives mail for unknown addresses. Leave empty to reject such mail.',
  nobody: 'None (mail for unknown addresses is rejected)',
  suspended: 'Suspended',
  suspendedHint: 'Incoming mail is deferred, so senders retry later.',
  active: 'Active',
  removal: 'Mail for this domain will be rejected. Its policies will be deleted. Remove its accounts, aliases and groups first.',

  dns: 'DNS records',
  dnsHint: 'Add these records at your DNS provider. Changes can take a few hours to propagate.',
  servedHint:
    'The built-in name servers publish the marked records and keep them up to date. You do not need to add them anywhere.',
  served: 'Published by the built-in name servers',
  replaced: 'Overridden by a manually added record',
  parentHint:
    'To delegate the domain to the built-in name servers, add these records at your registrar or in the parent zone.',
  copyRest: 'Copy remaining records as a zone file',
  check: 'Check again',
  checking: 'Checking…',
  copyZone: 'Copy all as a zone file',
  optional: 'Optional records',
  type: 'Type',
  value: 'Value',
  found: 'Current value:',
  publicAddress: 'The node’s public IP address',
  toSetting: 'Set a hostname',

  keys: 'DKIM keys',
  keysHint: 'To rotate keys, generate new keys, publish their DNS records, and then activate them.',
  noKeys: 'Mail from this domain is not signed.',
  makeKeys: 'Generate new keys',
  activate: 'Activate new keys',
  activateHint: 'Publish the DNS records of the new keys first. Otherwise your mail will fail DKIM verification.',
  made: 'Created',
  keepUntil: 'Keep the DNS records until',
  keyRemoval: 'These keys can no longer be used to sign mail.',
  signs: 'Active',
  waits: 'Pending',
  retired: 'Retired',
});

export const verdicts = words('admin.domains.verdicts', {
  ok: 'OK',
  unknown: 'Not checked',
  partly: 'Needs attention',
  missing: 'Missing',
  wrong: 'Incorrect',
});

export const summaries = words('admin.domains.summaries', {
  ok: 'All required records are correct.',
  unknown: 'Some records could not be checked.',
  partly: 'Mail works, but some records should be corrected.',
  missing: 'Some records are missing. Mail may not be delivered.',
  wrong: 'Some records are incorrect. Mail may not be delivered.',
});

export const purposes: Record<string, string> = words('admin.domains.purposes', {
  mx: 'Incoming mail servers',
  node: 'Node address',
  ptr: 'Reverse DNS (set by your ISP or hosting provider)',
  spf: 'Authorized senders (SPF)',
  dkim: 'Signing key (DKIM)',
  dmarc: 'Anti-spoofing policy (DMARC)',
  tlsrpt: 'TLS reporting (TLS-RPT)',
  'mta-sts': 'TLS policy (MTA-STS)',
  clients: 'Hostname for mail clients',
  autoconfig: 'Mail client autoconfiguration',
  delegation: 'Name servers',
  glue: 'Name server address (glue)',
  ds: 'Delegation signer (DNSSEC)',
  srv: 'Service discovery for mail clients',
});

/** Why a record is not right, or is left out. */
export const reasons: Record<string, string> = words('admin.domains.reasons', {
  'no-answer': 'The DNS lookup failed or was incomplete.',
  elsewhere: 'The record points to a different server.',
  'lacks-nodes': 'The record does not include all nodes.',
  'also-elsewhere': 'The record also points to other servers.',
  several: 'Only one record of this type is allowed.',
  invalid: 'The record has a syntax error.',
  'other-key': 'The record contains a different or truncated key.',
  'allows-all': 'The record allows anyone to send mail as this domain.',
  'no-reports': 'The record has no reporting address.',
  'old-id': 'The record has an outdated policy ID, so senders do not fetch the new policy.',
  'lacks-mx': 'The policy does not list all MX hosts. Add the missing host to the setting mta_sts.extra_mx.',
  'mta-sts': 'Senders cannot fetch the MTA-STS policy until its hostname has a publicly trusted certificate.',
  'no-dkim': 'The domain has no DKIM keys. Generate them below.',
  'no-client-name':
    'Mail clients connect to a single node. Set one hostname for all nodes so that clients keep working when that node fails.',
  'unknown-node': 'The hostname of one node is currently unknown, so its records are not listed.',
  smarthost:
    'Outgoing mail uses a relay host. Add the provider’s “include:” to the SPF record and end the record with “-all”.',
});
