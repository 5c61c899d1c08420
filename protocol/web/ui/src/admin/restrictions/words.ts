import { words } from '../../core/words';

export const t = words('admin.restrictions', {
  approvers: 'Approvers',
  approvals: 'Approvals',
  noApprovals: 'No messages are waiting for approval.',
  from: 'From',
  to: 'To',
  more: 'and {1} more',
  expires: 'Expires',
  nobody: 'None',
  approve: 'Approve',
  approveText: 'The message will be delivered without a decision by its approvers.',
  reject: 'Reject',
  reason: 'Reason for the sender (optional)',
  newer: 'Newer messages not shown: {1}',
});
