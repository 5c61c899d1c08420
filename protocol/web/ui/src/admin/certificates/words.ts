import { words } from '../../core/words';

export const t = words('admin.certificates', {
  title: 'Cluster certificates',
  fingerprint: 'CA fingerprint',
  rotated: 'Last key rotation',
  never: 'Never',
  renews: 'Renews automatically: {1}',
  done: 'Done',
  waiting: 'Waiting',
  unknown: 'Unknown',
  trust: 'Step 1 of 3: distributing the new CA to the nodes.',
  switch: 'Step 2 of 3: issuing new keys and certificates to the nodes.',
  retire: 'Step 3 of 3: removing the old CA from the nodes.',
  rotate: 'Rotate CA key',
  begin: 'Start',
  consequence:
    'All nodes get new keys and stop accepting the old ones. Mail service is not interrupted. If a node is down, the rotation waits for it. Mail clients that trust the old CA keep working; clients with an exception for a single certificate will prompt again.',
});
