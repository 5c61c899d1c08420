import { words } from '../core/words';

export const t = words('shell', {
  compose: 'Compose',
  folders: 'Folders',
  administration: 'Administration',
  logIn: 'Log in',
  logOut: 'Log out',
  account: 'Account',
  shortcuts: 'Keyboard shortcuts',
  skip: 'Skip to content',
  stalled: 'Reconnecting… Keep this page open so that your changes are not lost.',
  outdated: 'A new version is available.',
  nowhere: 'Page not found.',
  reload: 'Reload',
  used: '{1} of {2} used',
});
