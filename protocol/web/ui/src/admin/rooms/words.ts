import { words } from '../../core/words';

export const t = words('admin.rooms', {
  title: 'Rooms and equipment',
  add: 'Add room or equipment',
  empty: 'No rooms yet. Users book a room by inviting it to a meeting.',
  equipment: 'Equipment',
  isEquipment: 'This is equipment, such as a projector or a car',
  location: 'Location',
  capacity: 'Capacity',
  managers: 'Managers',
  managersHint: 'Addresses of accounts, separated by commas. Managers can see and change all bookings.',
  booking: 'Booking',
  automatic: 'Automatic',
  needsApproval: 'Needs approval',
  approvalHint: 'A manager answers each request. Otherwise a request is accepted if the time is free.',
  allowExternal: 'Accept bookings from people outside the organization',
  bookings: 'Upcoming bookings',
  removal: 'Its calendar and all its bookings will be deleted.',
});
