// The list of calendars with their menus.
import { common } from '../core/words';
import { Checkbox, fail, Menu, type MenuItem } from '../kit';
import { editCalendar, findCalendars, removeCalendar } from './CalendarDialog';
import { isOwn } from './events';
import { addHolidays, exportFile, importFile } from './files';
import { showsLunar } from './LunarDay';
import { showAddresses, showLink } from './links';
import { shareCalendar } from './ShareDialog';
import { calendarName, colorOf, isRoomCalendar, listed, updateCalendar } from './store';
import type { Calendar } from './types';
import { list as t } from './words';

const item = (icon: MenuItem['icon'], label: string, run: () => Promise<unknown>): MenuItem => ({
  icon,
  label,
  run: () => run().catch(fail),
});

export function CalendarList() {
  const others = listed.value.filter(calendar => !isOwn(calendar));
  const items = [
    item('plus', t.newCalendar, () => editCalendar()),
    item('person', t.sharedWithMe, findCalendars),
    item('star', t.addHolidays, addHolidays),
    item('settings', t.otherApps, showAddresses),
  ];
  const setLunar = (on: boolean) => {
    showsLunar.value = on;
  };
  return (
    <>
      <section class="cal-list">
        <div class="row">
          <h3 class="grow">{t.mine}</h3>
          <Menu icon="plus" label={t.add} items={items} />
        </div>
        {listed.value.filter(isOwn).map(calendar => (
          <Row key={calendar.id} calendar={calendar} />
        ))}
      </section>
      {others.length > 0 && (
        <section class="cal-list">
          <h3>{t.others}</h3>
          {others.map(calendar => (
            <Row key={calendar.id} calendar={calendar} />
          ))}
        </section>
      )}
      <Checkbox label={t.lunarDates} value={showsLunar.value} onValue={setLunar} />
    </>
  );
}

function Row({ calendar }: { calendar: Calendar }) {
  const { id, myRights: may } = calendar;
  const name = calendarName(calendar);
  const items = [
    item('edit', common.edit, () => editCalendar(calendar)),
    may.mayShare && item('person', t.share, () => shareCalendar(calendar)),
    may.mayShare && item('key', t.link, () => showLink(calendar)),
    may.mayWriteAll && !isRoomCalendar(calendar) && item('file', t.import, () => importFile(calendar)),
    may.mayReadItems && item('download', t.export, () => exportFile(calendar)),
    !isOwn(calendar) && item('close', t.hide, () => updateCalendar(id, { isSubscribed: false })),
    isOwn(calendar) &&
      may.mayDelete &&
      !calendar.isDefault && { ...item('trash', common.delete, () => removeCalendar(calendar)), danger: true },
  ];
  return (
    <div class="row cal-list-row" style={{ '--color': colorOf(calendar) }} title={name}>
      <Checkbox
        label={name}
        value={calendar.isVisible}
        onValue={isVisible => updateCalendar(id, { isVisible }).catch(fail)}
      />
      <Menu label={t.options(name)} items={items} context />
    </div>
  );
}
