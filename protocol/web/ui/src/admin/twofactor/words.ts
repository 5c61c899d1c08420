import { words } from '../../core/words';

export const t = words('admin.twofactor', {
  pending: 'Not set up yet',
  nobody: 'Everyone who must use 2FA has set it up.',
  deadline: 'Deadline',
  overdue: 'Overdue',
  inGrace: 'In grace period',
  restart: 'Restart the grace period',
  restartHint: 'This also logs the user out of webmail.',
});
