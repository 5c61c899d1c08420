import { words } from '../core/words';

export const t = words('contacts', {
  contacts: 'Contacts',
  search: 'Search contacts',
  add: 'New contact',
  edit: 'Edit contact',
  write: 'Send email to {1}',
  delete: 'Delete {1}',
  count: ['{1} contact', '{1} contacts'],
  more: 'Show more',
  none: 'No contacts yet. People you have emailed are still suggested when you compose.',
  nameless: '(no name)',
  name: 'Name',
  emails: 'Email',
  phones: 'Phone',
  organizations: 'Company',
  notes: 'Notes',
  empty: 'Enter a name or an email address.',
});
