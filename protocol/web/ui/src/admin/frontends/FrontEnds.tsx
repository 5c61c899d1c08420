// The front ends: their state, and adding and removing them.
import { number } from '../../core/format';
import { common } from '../../core/words';
import type { FrontEnd } from '../api.gen';
import {
  AddButton,
  type AdminScreen,
  Badge,
  change,
  confirm,
  confirmByName,
  Noted,
  Section,
  Show,
  showOnce,
  Table,
  terms,
  useRead,
} from '../kit';
import { t as nodes } from '../nodes/words';
import { Problems } from '../overview/Problems';
import { SettingList } from '../settings/SettingForm';
import { t } from './words';

export const frontEndsScreen: AdminScreen = {
  id: 'frontends',
  icon: { path: 'M3 5h18v14H3zm0 4.7h18M3 14.3h18M9 5v4.7m6 0v4.6M9 14.3V19' },
  title: () => t.title,
  View: FrontEnds,
};

const settings = [
  'frontends.admin_api',
  'frontends.blocked_networks',
  'frontends.connections_per_minute',
  'frontends.max_connections_per_address',
];

function FrontEnds() {
  return (
    <>
      <div class="section stack">
        <p class="muted">{t.intro}</p>
        <Problems report={useRead('health', {}, 5).value} about={({ code }) => code.startsWith('frontend.')} />
        <Show of={useRead('status', {}, 2)}>{({ frontends }) => <FrontEndTable all={frontends ?? []} />}</Show>
      </div>
      <Section title={common.settings}>
        <SettingList names={settings} />
      </Section>
    </>
  );
}

const FrontEndTable = ({ all }: { all: FrontEnd[] }) => (
  <Table
    rows={all}
    id={f => f.name}
    empty={t.empty}
    columns={[
      [
        terms.name,
        f => (
          <Noted note={f.hostname}>
            <strong translate={false}>{f.name}</strong>
          </Noted>
        ),
      ],
      [terms.state, f => <State {...f} />],
      [t.addresses, f => f.addresses?.join(', ') || f.loopback || t.unknown],
      [t.sessions, f => f.reached && number(f.sessions)],
      [t.version, f => f.version],
    ]}
    actions={f => [{ label: terms.remove, danger: true, run: () => remove(f, all.length === 1) }]}
  >
    <AddButton run={invite}>{t.add}</AddButton>
  </Table>
);

function State({ reached, ready }: FrontEnd) {
  if (!reached) return <Badge tone="bad">{t.unreachable}</Badge>;
  return <Badge tone={ready ? 'good' : 'warning'}>{ready ? t.ready : t.notReady}</Badge>;
}

async function invite() {
  if (!(await confirm({ title: `${t.add}?`, text: t.addDoes, action: t.add }))) return;
  const { token } = await change('frontend.invite');
  await showOnce(t.add, nodes.runThere, `quorumail join ${token}`);
}

const remove = ({ id, name }: FrontEnd, last: boolean) =>
  confirmByName(name, last ? `${t.removeDoes} ${t.last}` : t.removeDoes, () => change('node.remove', { id }));
