import { words } from '../../core/words';

export const t = words('admin.frontends', {
  title: 'Front ends',
  intro:
    'A front end is an optional proxy for a DMZ. It accepts connections from the Internet and passes them to the store nodes. It stores no mail and does not vote.',
  empty: 'There are no front ends. Clients connect to the store nodes directly.',
  add: 'Add front end',
  addDoes:
    'You get a command that is valid for one hour. Once the front end is ready, the recommended DNS records and the cluster’s own zones point to it.',
  ready: 'Ready',
  notReady: 'Not ready',
  unreachable: 'Not responding',
  addresses: 'IP addresses',
  unknown: 'Unknown',
  sessions: 'Sessions',
  version: 'Version',
  removeDoes:
    'Its key is revoked, and its sessions are closed at once. Remove it from the DNS records that you manage yourself.',
  last: 'This is the last front end. Afterwards, mail and clients must be able to reach the store nodes directly.',
});
