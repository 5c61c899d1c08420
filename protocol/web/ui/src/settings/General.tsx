import { languageName, languages } from '../core/catalogues';
import type { Screen } from '../core/parts';
import { language, phone, theme, type Theme } from '../core/preferences';
import { words } from '../core/words';
import { RadioGroup, Section, Select } from '../kit';
import { afterAction, density, readingPane, type AfterAction } from '../mail/layout';
import { choices, densityNames, paneNames, t as layoutWords } from '../mail/layoutWords';
import { ShortcutsSwitch } from '../shortcuts/keys';

const t = words('settings', {
  general: 'General',
  look: 'Appearance',
  here: 'These settings apply only to this browser.',
  language: 'Language',
  theme: 'Theme',
  system: 'System default',
  light: 'Light',
  dark: 'Dark',
  reading: 'Reading',
  afterAction: 'After you archive, delete or move a conversation',
  next: 'Open the next conversation',
  previous: 'Open the previous conversation',
  list: 'Go back to the list',
  keyboard: 'Keyboard',
  about: 'About',
  licenses: 'Open source licenses',
});

const General = () => (
  <div class="stack general">
    <Section title={t.look} hint={t.here}>
      <Select name="language" label={t.language} value={language.value} onValue={chosen => (language.value = chosen)}
        options={languages.map(code => [code, languageName(code)])} />
      <Select<Theme> name="theme" label={t.theme} value={theme.value} onValue={chosen => (theme.value = chosen)}
        options={[['system', t.system], ['light', t.light], ['dark', t.dark]]} />
    </Section>
    <Section title={t.reading}>
      <Select name="density" label={layoutWords.density} value={density.value} onValue={chosen => (density.value = chosen)} options={choices(densityNames)} />
      {!phone.value && (
        <Select name="readingPane" label={layoutWords.readingPane} value={readingPane.value} onValue={chosen => (readingPane.value = chosen)} options={choices(paneNames)} />
      )}
      <RadioGroup<AfterAction> label={t.afterAction} value={afterAction.value} onValue={chosen => (afterAction.value = chosen)}
        options={[['next', t.next], ['previous', t.previous], ['list', t.list]]} />
    </Section>
    <Section title={t.keyboard}>
      <ShortcutsSwitch />
    </Section>
    <Section title={t.about}>
      <p><a href="/licenses.txt" target="_blank">{t.licenses}</a></p>
    </Section>
  </div>
);

export const generalSettings: Screen = { id: 'general', icon: 'settings', title: () => t.general, View: General };
