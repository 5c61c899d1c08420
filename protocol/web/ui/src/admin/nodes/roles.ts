// The roles of nodes, as the overview and the list of nodes show them.
import { locale } from '../../core/format';
import { words } from '../../core/words';

export const roles = words('admin.roles', {
  role: 'Role',
  store: 'Store node',
  witness: 'Witness',
  replica: 'Off-site replica',
  recoveryPoint: 'Recovery point: {1}',
  noRecoveryPoint: 'No complete copy yet',
  lasts: 'With one store node down, its disk lasts {1}',
  overAYear: 'more than a year',
});

export const roleName = (role: string) => (role === 'witness' || role === 'replica' ? roles[role] : roles.store);

/** An older version reports no role, and has only store nodes. */
export const servesClients = ({ role }: { role: string }) => role !== 'witness' && role !== 'replica';

const units = { day: 86400, hour: 3600, minute: 60 };

/** A time in the largest unit of which it has at least two. */
export function duration(seconds: number): string {
  const [unit, size] = Object.entries(units).find(([, size]) => seconds >= 2 * size) ?? ['second', 1];
  return Math.round(seconds / size).toLocaleString(locale.value, { style: 'unit', unit, unitDisplay: 'long' });
}
