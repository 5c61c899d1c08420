// Lunar dates as the views show them.
import { language, remembered } from '../core/preferences';
import { lunarDate } from './lunar';
import { fullDate, localZone, type Wall } from './time';
import { t } from './words';

export const showsLunar = remembered('lunarDates', language.peek() === 'vi' || localZone === 'Asia/Ho_Chi_Minh');

export function lunarText(date: Wall): string {
  const { day, month, leap } = lunarDate(date);
  return leap ? t.lunarLeapDate(day, month) : t.lunarDate(day, month);
}

/** The name of a day for screen readers. */
export const dayLabel = (date: Wall) => (showsLunar.value ? `${fullDate(date)}, ${lunarText(date)}` : fullDate(date));

/** As on a printed calendar, the month stands only beside its first day, unless `withMonth` is set. */
export function LunarDay({ date, withMonth }: { date: Wall; withMonth?: boolean }) {
  if (!showsLunar.value) return null;
  const { day, month, leap } = lunarDate(date);
  return (
    <span class={day === 1 || day === 15 ? 'cal-lunar marked' : 'cal-lunar'} title={lunarText(date)}>
      {day === 1 || withMonth ? `${day}/${month}${leap ? t.leapMark : ''}` : day}
    </span>
  );
}
