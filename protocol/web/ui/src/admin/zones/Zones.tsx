// The zones of the built-in name server.
import { number } from '../../core/format';
import { go, href } from '../../core/router';
import {
  AddButton,
  type AdminScreen,
  askForm,
  Checkbox,
  change,
  Show,
  Table,
  TextField,
  useRead,
  verbatim,
} from '../kit';
import { t } from './words';
import { Signing, ZoneDetail } from './Zone';

export const zonesScreen: AdminScreen = {
  id: 'zones',
  icon: { path: 'M12 3v18M5 6h12l3 2.5L17 11H5zm14 8H7l-3 2.5L7 19h12z' },
  title: () => t.title,
  View: Zones,
  Detail: ZoneDetail,
};

function Zones() {
  return (
    <>
      <p class="muted">{t.intro}</p>
      <Show of={useRead('dns.zone.list')}>
        {zones => (
          <Table
            rows={zones}
            id={z => z.zone}
            empty={t.empty}
            columns={[
              [t.zone, z => <a href={href('zones', z.zone)}>{z.zone}</a>],
              ['DNSSEC', z => <Signing zone={z} />],
              [t.manualRecords, z => number(z.by_hand)],
            ]}
          >
            <AddButton run={addZone}>{t.add}</AddButton>
          </Table>
        )}
      </Show>
    </>
  );
}

async function addZone() {
  const added = await askForm({
    title: t.add,
    initial: { zone: '', dnssec: true },
    fields: field => (
      <>
        <TextField label={t.zone} hint={t.zoneHint} required {...verbatim} {...field('zone')} />
        <Checkbox label={t.sign} {...field('dnssec')} />
      </>
    ),
    submit: ({ zone, dnssec }) => change('dns.zone.add', { zone: zone.trim(), dnssec }),
  });
  if (added) go('zones', added.zone);
}
