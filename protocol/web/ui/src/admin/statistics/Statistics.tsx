// Charts of the cluster's history.
import { locale, number } from '../../core/format';
import { go, route } from '../../core/router';
import type { MailVolume, StatisticsPoint } from '../api.gen';
import { type AdminScreen, Select, Show, useRead } from '../kit';
import { Chart, type Timeline } from './Chart';
import { axisTop } from './plot';
import { t } from './words';

const clock = { hour: 'numeric', minute: '2-digit' } as const;
const date = { day: 'numeric', month: 'short' } as const;
const formats = {
  day: { label: { weekday: 'short', ...clock }, tick: clock },
  week: { label: { ...date, ...clock }, tick: date },
  month: { label: { weekday: 'short', ...date }, tick: date },
} as const;

type Range = keyof typeof formats;

function timelineOf(points: StatisticsPoint[], range: Range): Timeline {
  const names = (options: Intl.DateTimeFormatOptions) => {
    const format = new Intl.DateTimeFormat(locale.value, options);
    return points.map(point => format.format(new Date(point.time)));
  };
  return { labels: names(formats[range].label), ticks: names(formats[range].tick) };
}

const units = [
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
  ['millisecond', 0.001],
] as const;

const unitOf = (seconds: number) => units.find(([, size]) => seconds >= size) ?? units[4];

function duration(seconds: number) {
  if (!seconds) return '0';
  const [unit, size] = unitOf(seconds);
  return (seconds / size).toLocaleString(locale.value, {
    style: 'unit',
    unit,
    maximumFractionDigits: seconds < 10 * size ? 1 : 0,
  });
}

function durationTop(seconds: number) {
  const [, size] = unitOf(seconds || 1);
  return size * axisTop(seconds / size);
}

const percent = (value: number) =>
  (value / 100).toLocaleString(locale.value, { style: 'percent', maximumFractionDigits: 1 });

function Statistics() {
  const range = Object.hasOwn(formats, route.value[1] ?? '') ? (route.value[1] as Range) : 'day';
  return (
    <>
      <div class="row tools">
        <Select<Range>
          label={t.range}
          hideLabel
          value={range}
          onValue={chosen => go('statistics', chosen)}
          options={[
            ['day', t.day],
            ['week', t.week],
            ['month', t.month],
          ]}
        />
      </div>
      <History key={range} range={range} />
    </>
  );
}

const History = ({ range }: { range: Range }) => (
  <Show of={useRead('statistics', { range, time_zone: new Intl.DateTimeFormat().resolvedOptions().timeZone }, 60)}>
    {({ points, unreachable, outdated }) => (
      <>
        {unreachable && (
          <p class="notice warning" role="status">
            {t.unreachable(unreachable.join(', '))}
          </p>
        )}
        {outdated && (
          <p class="notice warning" role="status">
            {t.outdated(outdated.join(', '))}
          </p>
        )}
        <Charts points={points ?? []} timeline={timelineOf(points ?? [], range)} />
        <p class="muted">{t.gaps}</p>
      </>
    )}
  </Show>
);

function Charts({ points, timeline }: { points: StatisticsPoint[]; timeline: Timeline }) {
  const series = (name: string, value: (point: StatisticsPoint) => number | null | undefined) => ({
    name,
    values: points.map(point => value(point) ?? undefined),
  });
  const mail = (...keys: (keyof MailVolume)[]) => keys.map(key => series(t[key], point => point.mail?.[key]));
  const nodes = [...new Set(points.flatMap(point => Object.keys(point.disk_percent ?? {})))].sort();
  const counts = { timeline, counts: true, format: number };
  const durations = { timeline, format: duration, top: durationTop };
  return (
    <div class="charts">
      <Chart
        title={t.volume}
        hint={t.volumeHint}
        series={mail('received', 'sent', 'rejected', 'bounced')}
        {...counts}
      />
      <Chart title={t.spam} hint={t.spamHint} series={mail('junk', 'quarantined', 'blocked')} {...counts} />
      <Chart
        title={t.queueAge}
        hint={t.queueAgeHint}
        series={[series(t.oldest, point => point.queue_age_seconds)]}
        {...durations}
      />
      <Chart
        title={t.disk}
        hint={t.diskHint}
        series={nodes.map(node => series(node, point => point.disk_percent?.[node]))}
        timeline={timeline}
        format={percent}
        top={() => 100}
      />
      <Chart
        title={t.write}
        hint={t.writeHint}
        series={[series(t.mean, point => point.write_seconds)]}
        {...durations}
      />
      <Chart
        title={t.delivery}
        hint={t.deliveryHint}
        series={[series(t.mean, point => point.delivery_seconds)]}
        {...durations}
      />
    </div>
  );
}

export const statisticsScreen: AdminScreen = {
  id: 'statistics',
  icon: { path: 'M4 4v16h16M9 16v-5m4.5 5V7m4.5 9v-3' },
  title: () => t.statistics,
  View: Statistics,
};
