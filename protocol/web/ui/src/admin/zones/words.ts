import { words } from '../../core/words';

export const t = words('admin.zones', {
  title: 'DNS zones',
  intro:
    'The nodes can be the name servers of your domain. Mail records then stay correct automatically, and clients are sent only to nodes that are ready. This is optional, and needs listeners.dns in each node.toml.',
  empty: 'The cluster serves no zone.',
  zone: 'Zone',
  zoneHint: 'A domain, a subdomain such as mail.example.org, or a network such as 192.0.2.0/24 for reverse DNS.',
  add: 'Add zone',
  sign: 'Sign with DNSSEC',
  signHint: 'If you turn this off, the zone stays signed until its DS record has been removed at the registrar.',
  nameServers: 'Name servers',
  nameServersHint: 'One per line. Leave empty to use the nodes.',
  secondaries: 'Secondary servers',
  secondariesHint: 'IP addresses, one per line.',
  contact: 'Contact address',
  serial: 'Serial number',
  dane: 'TLSA records (DANE)',
  daneSafe: 'When the cluster manages the keys',
  daneAlways: 'Always',
  daneOff: 'Never',
  options: 'Zone settings',
  transferKey: 'Show transfer key',
  transferKeyText: 'Give this TSIG key to the operator of the secondary servers.',
  remove: 'Remove zone',
  removeDoes:
    'The zone’s records and DNSSEC keys are permanently deleted. While the registrar still points to the nodes, the domain does not resolve and gets no mail.',
  noGlue: 'The name server {1} has no address. Add an A record for it.',
  registrar: 'Records for your registrar',
  key: 'Key',
  since: 'Since',
  roll: 'Replace key',
  rollDoes:
    'A new key is published, and replaces this key step by step over several days. For a KSK, you must give the new DS record to your registrar.',
  records: 'Records',
  manualRecords: 'Manual records',
  onlyManual: 'Only manual records',
  noRecords: 'There are no manual records.',
  addRecord: 'Add record',
  editRecord: 'Edit record',
  nameHint: 'For example www, or @ for {1} itself.',
  type: 'Type',
  value: 'Value',
  ttl: 'TTL (seconds)',
  source: 'Source',
  manual: 'Manual',
  generated: 'Automatic',
  overrides:
    'A manual record replaces the automatic records of the same name and type. A manual MX or SPF record can stop your mail.',
  removeRecordDoes: 'All nodes stop serving this record at once.',
  importFile: 'Import zone file',
  importAction: 'Import',
  exportFile: 'Export zone file',
  file: 'Zone file',
  replace: 'Remove manual records that are not in the file',
  preview: 'Preview',
  changes: 'Records added: {1}; removed: {2}.',
});

/** Whether a zone is signed, what its parent's DS record says, and the states of its keys. */
export const dnssec: Record<string, string> = words('admin.zones.dnssec', {
  on: 'Signed',
  off: 'Not signed',
  ending: 'Signing is ending',
  none: 'The registrar has no DS record yet, so resolvers do not validate the zone.',
  follows: 'The DS record at the registrar is correct.',
  behind: 'The registrar still has the DS record of an older key.',
  foreign: 'The DS record at the registrar matches none of the zone’s keys.',
  published: 'Published',
  active: 'In use',
  retired: 'Retired',
});

/** Why a record is not served now. */
export const absences: Record<string, string> = words('admin.zones.absences', {
  replaced: 'Replaced by a manual record',
  'not-ready': 'Not served while the node is not ready',
  unsafe: 'Not served, because it could block mail',
});
