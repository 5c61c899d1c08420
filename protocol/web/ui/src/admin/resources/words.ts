import { words } from '../../core/words';

export const t = words('admin.resources', {
  options: 'Options',
  members: 'A domain, a group or an account',
  name: 'Domain or address',
  exists: 'This already exists. Edit it instead.',
  keep: 'Leave empty to keep the current value.',
  commas: 'Separate entries with commas.',
});
