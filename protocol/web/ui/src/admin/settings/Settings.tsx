// The cluster's settings. Their names, ranges and descriptions come from the node.
import './settings.css';
import { useEffect, useState } from 'preact/hooks';
import { fold } from '../../core/format';
import { route } from '../../core/router';
import { common } from '../../core/words';
import type { Setting } from '../api.gen';
import {
  ask, Badge, Button, change, Checkbox, Dialog, Form, SearchField, Section, Select, Show, terms, TextField, toast, translate, useFields, useRead, verbatim, type AdminScreen, type ApiError,
} from '../kit';
import { groups, t } from './words';

/** A setting in its standard spelling, which older nodes do not send. It can still be found by its stored name. */
const standard = (s: Setting) => ({
  ...s, storedName: s.name, name: s.standard_name || s.name, value: s.standard_value || s.value, default: s.standard_default || s.default,
});

const explanation = (s: Setting) => translate(s.doc_message, s.doc);
const groupOf = (s: Setting) => s.name.split('.')[0];
const shown = (s: Setting, value: string) => (s.type === 'yes or no' ? terms[value as 'yes' | 'no'] : value || t.empty);
const choices = (s: Setting) => (s.type === 'yes or no' ? ['yes', 'no'] : s.choices);

function hint(s: Setting): string {
  const range = translate(s.range_message, s.range);
  return [`${t.byDefault} ${shown(s, s.default)}.`, range && !choices(s) && `${t.range} ${range}.`, /duration|steps/.test(s.type) && t.units].filter(Boolean).join(' ');
}

function Editor({ setting, close }: { setting: Setting; close: () => void }) {
  const [values, field] = useFields({ value: setting.value, reset: false, force: false });
  const [forcible, setForcible] = useState(false);
  const options = choices(setting)?.map((value): [string, string] => [value, shown(setting, value)]);
  const control = { label: t.value, hint: hint(setting), ...field('value') };
  async function save() {
    await change('set', { name: setting.name, ...(values.reset ? { reset: true } : values) }).catch((error: ApiError) => {
      if (error.codes.some(code => code.endsWith('.check-failed'))) setForcible(true);
      throw error;
    });
    close();
    toast(common.saved);
  }
  return (
    <Dialog title={setting.name} onClose={close}>
      <Form onSubmit={save} onCancel={close}>
        <p>{explanation(setting)}</p>
        {!values.reset && (options ? <Select {...control} options={options} /> : <TextField {...control} {...verbatim} />)}
        {setting.set && <Checkbox label={t.reset} hint={shown(setting, setting.default)} {...field('reset')} />}
        {forcible && <Checkbox label={t.force} {...field('force')} />}
      </Form>
    </Dialog>
  );
}

const Row = ({ setting: s }: { setting: Setting }) => (
  <li class="setting">
    <div><b translate={false}>{s.name}</b> {s.set && <Badge tone="good">{t.changed}</Badge>}<p class="muted">{explanation(s)}</p></div>
    <span class="row">
      <Button icon="edit" aria-label={`${common.edit} ${s.name}: ${shown(s, s.value)}`} onClick={() => ask(close => <Editor setting={s} close={close} />)}>{shown(s, s.value)}</Button>
    </span>
  </li>
);

/** The rows of some settings, for the screen of the feature that they belong to. */
export const SettingList = ({ names }: { names: string[] }) => (
  <Show of={useRead('settings', {}, 10)}>
    {settings => <ul class="items">{settings.map(standard).filter(s => names.includes(s.name)).map(s => <Row key={s.name} setting={s} />)}</ul>}
  </Show>
);

function Groups({ settings }: { settings: Setting[] }) {
  if (!settings.length) return <p class="notice muted" role="status">{terms.noMatch}</p>;
  const present = settings.map(groupOf);
  return [...new Set([...Object.keys(groups).filter(group => present.includes(group)), ...present])].map(group => (
    <Section key={group} title={groups[group] ?? group}>
      <ul class="items">{settings.filter(s => groupOf(s) === group).map(s => <Row key={s.name} setting={s} />)}</ul>
    </Section>
  ));
}

function Settings() {
  const linked = route.value[1] ?? '';
  const [{ query, onlyChanged }, field] = useFields({ query: linked, onlyChanged: false });
  useEffect(() => field('query').onValue(linked), [linked]);
  const sought = fold(query).split(/\s+/);
  const matches = (s: ReturnType<typeof standard>) => (s.set || !onlyChanged) && sought.every(word => fold([s.name, s.storedName, groups[groupOf(s)], explanation(s)].join(' ')).includes(word));
  return (
    <>
      <p class="muted">{t.hint}</p>
      <div class="row wrap tools"><SearchField {...field('query')} /><Checkbox label={t.onlyChanged} {...field('onlyChanged')} /></div>
      <Show of={useRead('settings')}>{settings => <Groups settings={settings.map(standard).filter(matches)} />}</Show>
    </>
  );
}

export const settingsScreen: AdminScreen = { id: 'settings', key: 's', icon: 'settings', title: () => common.settings, View: Settings };
