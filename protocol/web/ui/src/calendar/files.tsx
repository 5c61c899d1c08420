// Import and export of .ics files, and the calendar of Vietnamese holidays.
import { call, upload } from '../core/jmap';
import { language } from '../core/preferences';
import { saveFile } from '../core/saveFile';
import { common } from '../core/words';
import { ask, Dialog, toast } from '../kit';
import { refresh } from './store';
import type { Calendar } from './types';
import { files as t } from './words';

interface Imported {
  created: number;
  updated: number;
  unchanged: number;
  failed: { title: string; reason: string }[] | null;
}

const maxFailuresShown = 100;

const chooseFile = () =>
  new Promise<File | undefined>(resolve => {
    const input = Object.assign(document.createElement('input'), { type: 'file', accept: '.ics,text/calendar' });
    input.onchange = input.oncancel = () => resolve(input.files?.[0]);
    input.click();
  });

export async function importFile({ id }: Calendar) {
  const file = await chooseFile();
  if (!file) return;
  const closeToast = toast(t.importing, { seconds: 0 });
  const { created, updated, unchanged, failed } = await upload(file)
    .then(({ blobId }) => call<Imported>('CalendarFile/import', { blobId, calendarId: id }))
    .finally(closeToast)
    .finally(refresh);
  const summary = t.imported(created, updated, unchanged);
  if (!failed?.length) return void toast(summary);
  const reasons = failed
    .slice(0, maxFailuresShown)
    .map(({ title, reason }) => `${title || common.noSubject}: ${reason}`);
  await ask(close => (
    <Dialog title={t.failed(failed.length)} onClose={close}>
      <p>{summary}</p>
      <p class="cal-description">{reasons.join('\n')}</p>
    </Dialog>
  ));
}

export async function exportFile({ id, name }: Calendar) {
  const { text } = await call<{ text: string }>('CalendarFile/export', { calendarId: id });
  saveFile(`${name}.ics`, new Blob([text], { type: 'text/calendar' }));
}

export async function addHolidays() {
  await call('CalendarFile/holidays', { language: language.value }).finally(refresh);
  toast(t.holidaysAdded);
}
