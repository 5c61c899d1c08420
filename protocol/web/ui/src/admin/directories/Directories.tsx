// The LDAP directories from which accounts come.
import { number } from '../../core/format';
import { go, href } from '../../core/router';
import type { Directory } from '../api.gen';
import { ActionButton, Badge, change, confirmRemoval, Facts, Section, Show, Table, terms, translate, useRead, when, type AdminScreen } from '../kit';
import { previewThen, syncNow } from './Changes';
import { askSettings, presets } from './settingsForm';
import { TestUser } from './TestUser';
import { labels, t } from './words';

export const directories: AdminScreen = {
  id: 'directories',
  icon: { path: 'M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4' },
  title: () => t.title,
  View: List,
  Detail: ({ id }) => <Show of={useRead('directory.show', { name: id }, 30)}>{d => <One {...d} />}</Show>,
};

function List() {
  const add = () => askSettings().then(name => name && go('directories', name));
  return (
    <>
      <p class="muted">{t.intro}</p>
      <Show of={useRead('directory.list', {}, 30)}>{list => (
        <Table rows={list} id={d => d.name} empty={t.empty} columns={[
          [terms.name, d => <a href={href('directories', d.name)}>{d.name}</a>],
          [labels.preset, d => presets[d.settings?.preset ?? '']],
          [t.accounts, d => number(d.accounts)],
          [terms.state, d => <State {...d} />],
        ]}>
          <ActionButton kind="primary" icon="plus" run={add}>{t.add}</ActionButton>
        </Table>
      )}</Show>
    </>
  );
}

function State({ error, held, problems }: Directory) {
  if (error) return <Badge tone="bad">{t.unreadable}</Badge>;
  return held || problems ? <Badge tone="warning">{held ? t.held : t.problems}</Badge> : <Badge tone="good">{t.inSync}</Badge>;
}

function One(d: Directory) {
  const { name } = d;
  const remove = () => confirmRemoval(name, t.removal, () => change('directory.remove', { name }).then(() => go('directories')));
  return (
    <>
      {d.error && <p class="notice error">{t.unreadable}: {translate(d.error_message, d.error)}. {t.meanwhile}</p>}
      {d.held && <p class="notice warning">{t.held}: {translate(d.held_message, d.held)}</p>}
      <Facts of={[
        [terms.state, <State {...d} />], [t.since, when(d.since)], [t.accounts, number(d.accounts)], [t.groups, number(d.groups)],
        [labels.preset, presets[d.settings?.preset ?? '']], [labels.domain, d.settings?.domain], [labels['base-dn'], d.settings?.['base-dn']],
      ]} />
      <div class="row wrap">
        <ActionButton kind="primary" run={() => syncNow(name)}>{t.sync}</ActionButton>
        {d.held && !d.cut && <ActionButton run={() => previewThen('sync', { name, force: true })}>{t.review}</ActionButton>}
        <ActionButton run={() => askSettings(d)}>{t.edit}</ActionButton>
        <ActionButton kind="danger" run={remove}>{terms.remove}</ActionButton>
      </div>
      {d.problems && <Problems {...d} />}
      <Section title={labels.url}>
        <Table rows={d.servers ?? []} empty={terms.none}
          columns={[[t.server, s => s.url], [terms.state, s => (s.error ? <span class="field-error">{translate(s.error_message, s.error)}</span> : <Badge tone="good">{t.answers}</Badge>)]]} />
      </Section>
      <TestUser name={name} />
    </>
  );
}

const Problems = ({ name, problems = [], more_problems }: Directory) => (
  <Section title={t.problems}>
    <Table rows={problems} empty="" columns={[[t.entry, p => p.dn], [t.problem, p => translate(p.text_message, p.text)]]} actions={p => [
      !!p.kind && { label: t.adopt, run: () => previewThen('sync', { name, adopt: [p.address!] }) },
      p.kind === 'former' && { label: t.setAside, run: () => previewThen('sync', { name, set_aside: [p.address!] }) },
      p.kind === 'local' && { label: t.adoptAll, run: () => previewThen('sync', { name, adopt: ['all'] }) },
    ]} />
    {more_problems && <p class="muted">{t.more(more_problems)}</p>}
  </Section>
);
