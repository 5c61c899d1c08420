import { words } from '../../core/words';

export const t = words('admin.mailinglists', {
  members: 'Members',
  addMembers: 'Add members',
  status: 'Status',
  subscribed: 'Subscribed',
  unsubscribed: 'Unsubscribed',
  disabled: 'Disabled by bounces',
  group: 'Group or alias',
  indirect: 'Through a group',
  resume: 'Resume delivery',
});
