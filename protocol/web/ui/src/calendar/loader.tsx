// The calendar's place in the shell. Its code is a third script, which loads when the user opens it.
import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { checkVersion, importScript, outdated } from '../core/build';
import { backOff } from '../core/http';
import type { Screen } from '../core/parts';
import { Pending, useLoad } from '../kit';
import { t } from './shellWords';

export const calendarScreen: Screen = { id: 'calendar', icon: 'calendar', title: () => t.calendar, View };

const loaded = signal<ComponentType>();
const attemptsPerLoad = 6;
let attempts = 0;

/** During an upgrade, only some nodes have the script of this version. */
async function load() {
  for (let failures = 0; !loaded.peek(); failures++) {
    try {
      loaded.value = (await importScript('calendar', attempts++)).CalendarScreen;
    } catch (error) {
      console.warn(error);
      await checkVersion();
      if (failures + 1 === attemptsPerLoad) throw new Error(outdated.value ? t.reloadFirst : t.notLoaded);
      await backOff(failures);
    }
  }
}

function View() {
  const loading = useLoad(load);
  return loaded.value ? <loaded.value /> : <Pending of={loading} />;
}
