import { words } from '../../core/words';

export const t = words('admin.brand', {
  title: 'Name and logo',
  change: 'Change name and logo',
  hint: 'Shown to this domain’s users, and on the login form at host names such as mail.{1}.',
  name: 'Display name',
  logo: 'Logo',
  logoHint: 'PNG, JPEG or GIF, up to 512 KB.',
  tooLarge: 'The logo is larger than 512 KB. Choose a smaller file.',
  removeLogo: 'Remove the logo',
});
