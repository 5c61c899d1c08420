// The free space of a node's disks, and when they will be full.
import { size } from '../../core/format';
import type { HealthDisk, HealthVitals } from '../api.gen';
import { Noted, type Tone } from '../kit';
import { duration } from '../nodes/roles';
import { t } from './words';

const daySeconds = 86400;
/** The server warns of a disk that will be full within this many days. */
const soonDays = 14;
const longestDays = 5 * 365;

function forecastOf({ full, forecast, days_until_full: days }: HealthDisk): string {
  if (full || !forecast) return ''; // nodes of version 0.2.0 send no forecast
  if (days == null) return forecast === 'stable' ? t.notGrowing : t.noForecast;
  if (days === 0) return t.fullToday;
  return days > longestDays ? t.fullInYears : t.fullIn(duration(days * daySeconds));
}

function toneOf({ full, days_until_full: days }: HealthDisk): Tone {
  if (full) return 'bad';
  return days != null && days < soonDays ? 'warning' : 'good';
}

const Disk = ({ disk, label }: { disk: HealthDisk; label: (free: string) => string }) => (
  <div>
    <Noted note={forecastOf(disk)}>
      <span class={`disk tone-${toneOf(disk)}`}>
        {label(size(disk.free_bytes))}
        <span>
          <span style={{ width: `${100 - (100 * disk.free_bytes) / disk.total_bytes}%` }} />
        </span>
      </span>
    </Noted>
  </div>
);

export const Disks = ({ vitals }: { vitals: HealthVitals }) => (
  <>
    <Disk disk={vitals.disk} label={t.free} />
    {vitals.body_disk && <Disk disk={vitals.body_disk} label={t.bodiesFree} />}
  </>
);
