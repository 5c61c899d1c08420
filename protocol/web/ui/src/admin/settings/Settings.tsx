// The cluster's settings, grouped by task. #/settings/X opens the group or the setting X, or else searches for X.
import { useEffect, useMemo } from 'preact/hooks';
import { href, route } from '../../core/router';
import { common } from '../../core/words';
import type { Setting } from '../api.gen';
import { type AdminScreen, Badge, Checkbox, Icon, SearchField, Section, Show, terms, useFields, useRead } from '../kit';
import { type Entry, entriesOf, hasWords, labelOf, searchText } from './entries';
import { RspamdPassword } from './RspamdPassword';
import { SettingForm } from './SettingForm';
import { t, titles } from './words';

export const settingsScreen: AdminScreen = {
  id: 'settings',
  key: 's',
  icon: 'settings',
  title: () => common.settings,
  View: () => <Show of={useRead('settings')}>{settings => <Settings settings={settings} />}</Show>,
};

function Settings({ settings }: { settings: Setting[] }) {
  const all = useMemo(() => entriesOf(settings), [settings]);
  const current = route.value;
  const linked = current[1] ?? '';
  const group = Object.hasOwn(titles, linked)
    ? linked
    : all.find(s => s.name === linked || s.storedName === linked)?.group;
  const [{ query, onlyChanged }, field] = useFields({ query: group ? '' : linked, onlyChanged: false });
  useEffect(() => {
    field('query').onValue(group ? '' : linked);
    field('onlyChanged').onValue(false);
    if (!linked || linked === group) document.querySelector('.screen')?.scrollTo(0, 0);
  }, [current]);
  const searching = !!query.trim() || onlyChanged;
  const shown = all.filter(s =>
    searching ? (s.set || !onlyChanged) && hasWords(searchText(s), query) : s.group === group,
  );
  return (
    <>
      <div class="row wrap tools">
        <SearchField label={t.search} {...field('query')} />
        <Checkbox label={t.onlyChanged} {...field('onlyChanged')} />
      </div>
      {group && (
        <a class="button quiet" href={href('settings')}>
          <Icon name="back" />
          {t.allGroups}
        </a>
      )}
      {searching || group ? <Forms settings={shown} /> : <Index settings={all} />}
    </>
  );
}

const grouped = (settings: Entry[]) =>
  Object.keys(titles)
    .map(group => ({ group, members: settings.filter(s => s.group === group) }))
    .filter(({ members }) => members.length);

const Index = ({ settings }: { settings: Entry[] }) => (
  <>
    <p class="muted">{t.hint}</p>
    <div class="columns">
      {grouped(settings).map(({ group, members }) => {
        const changed = members.filter(s => s.set).length;
        return (
          <a key={group} class="card setting-group" href={href('settings', group)}>
            <span>
              <b>{titles[group]}</b> {changed > 0 && <Badge tone="good">{t.changedCount(changed)}</Badge>}
            </span>
            <span class="muted">
              {members
                .slice(0, 3)
                .map(s => labelOf(s.name))
                .join(' · ')}
            </span>
          </a>
        );
      })}
    </div>
  </>
);

function Forms({ settings }: { settings: Entry[] }) {
  if (!settings.length)
    return (
      <p class="notice muted" role="status">
        {terms.noMatch}
      </p>
    );
  return grouped(settings).map(({ group, members }) => (
    <Section key={group} title={titles[group]}>
      <div>
        {members.map(s => (
          <SettingForm key={s.name} setting={s} />
        ))}
        {members.some(s => s.name === 'spam.rspamd_controller' && s.value) && <RspamdPassword />}
      </div>
    </Section>
  ));
}
