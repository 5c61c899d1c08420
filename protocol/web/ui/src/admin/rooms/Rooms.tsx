// Rooms and equipment that meetings can book.
import { number } from '../../core/format';
import { common } from '../../core/words';
import type { Room } from '../api.gen';
import { AddressFields, chosenAddress, domainChoices } from '../domains/address';
import {
  AddButton,
  type AdminScreen,
  askForm,
  Checkbox,
  change,
  confirmByName,
  listOf,
  Noted,
  type PartBinder,
  Show,
  Table,
  TextField,
  terms,
  useRead,
  verbatim,
} from '../kit';
import { t } from './words';

export const roomsScreen: AdminScreen = {
  id: 'rooms',
  icon: 'calendar',
  title: () => t.title,
  View: Rooms,
  forDomains: true,
};

const valuesOf = (room?: Room) => ({
  name: room?.name ?? '',
  location: room?.location ?? '',
  capacity: room?.capacity ? String(room.capacity) : '',
  managers: room?.managers?.join(', ') ?? '',
  equipment: room?.equipment ?? false,
  needs_approval: room?.needs_approval ?? false,
  allow_external: room?.allow_external ?? false,
});

type Values = ReturnType<typeof valuesOf>;

const requestOf = (
  address: string,
  { name, location, capacity, managers, equipment, needs_approval, allow_external }: Values,
) => ({
  ...{ address, location, equipment, needs_approval, allow_external },
  name: name.trim().normalize(),
  capacity: Number(capacity),
  managers: listOf(managers),
});

const RoomFields = ({ field }: { field: PartBinder<Values> }) => (
  <>
    <TextField label={terms.name} required autocomplete="off" {...field('name')} />
    <Checkbox label={t.isEquipment} {...field('equipment')} />
    <TextField label={t.location} autocomplete="off" {...field('location')} />
    <TextField label={t.capacity} type="number" min={0} {...field('capacity')} />
    <TextField label={t.managers} hint={t.managersHint} inputMode="email" {...verbatim} {...field('managers')} />
    <Checkbox label={t.needsApproval} hint={t.approvalHint} {...field('needs_approval')} />
    <Checkbox label={t.allowExternal} {...field('allow_external')} />
  </>
);

async function add() {
  const domains = await domainChoices();
  await askForm({
    title: t.add,
    action: common.add,
    initial: { local: '', domain: domains[0], ...valuesOf() },
    fields: field => (
      <>
        <AddressFields field={field} domains={domains} />
        <RoomFields field={field} />
      </>
    ),
    submit: values => change('room.add', requestOf(chosenAddress(values), values)),
  });
}

const edit = (room: Room) =>
  askForm({
    title: room.address,
    initial: valuesOf(room),
    fields: field => <RoomFields field={field} />,
    submit: values => change('room.set', requestOf(room.address, values)),
  });

const remove = ({ address }: Room) => confirmByName(address, t.removal, () => change('room.remove', { address }));

function Rooms() {
  return (
    <Show of={useRead('room.list')}>
      {rooms => (
        <Table
          rows={rooms}
          id={room => room.address}
          search={room => `${room.address} ${room.name} ${room.location}`}
          empty={t.empty}
          columns={[
            [terms.address, room => room.address],
            [terms.name, room => <Noted note={room.location}>{room.name}</Noted>],
            [t.capacity, room => (room.equipment ? t.equipment : room.capacity ? number(room.capacity) : '')],
            [
              t.booking,
              room => (
                <Noted note={room.managers?.join(', ')}>{room.needs_approval ? t.needsApproval : t.automatic}</Noted>
              ),
            ],
            [t.bookings, room => number(room.bookings)],
          ]}
          actions={room => [
            { label: common.edit, run: () => edit(room) },
            { label: terms.remove, danger: true, run: () => remove(room) },
          ]}
        >
          <AddButton run={add}>{t.add}</AddButton>
        </Table>
      )}
    </Show>
  );
}
