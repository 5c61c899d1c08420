// The result of the last failover drill.
import { locale, number } from '../../core/format';
import type { HealthDrill, HealthReport } from '../api.gen';
import { Badge, Copyable, Facts, labelFor, type Tone, when } from '../kit';
import { Card } from './cards';
import { said } from './report';
import { t } from './words';

const resultTones: Record<string, Tone> = { passed: 'good', failed: 'bad', refused: 'warning', interrupted: 'warning' };

export function Drill({ report }: { report: HealthReport }) {
  const { running, last, completed, next } = report.drills ?? {};
  return (
    <Card id="drill" title={t.drill}>
      {running && <p role="status">{t.drillRunning(running.leader ?? '')}</p>}
      {last && <Result title={t.lastDrill} drill={last} />}
      {completed && completed.id !== last?.id && <Result title={t.completedDrill} drill={completed} />}
      {!last && !running && (
        <>
          <p>{t.noDrill}</p>
          <Copyable text="quorumail drill" />
        </>
      )}
      {next && <Facts of={[[t.nextDrill, when(next)]]} />}
    </Card>
  );
}

function Result({ title, drill }: { title: string; drill: HealthDrill }) {
  const pause = (drill.pause_ms / 1000).toLocaleString(locale.value, { maximumFractionDigits: 2 });
  const figures: [string, string][] = [
    [t.drillPause, t.drillSeconds(pause)],
    [t.drillProbes, number(drill.acknowledged)],
    [t.drillLost, number(drill.lost)],
    [t.drillDuplicated, number(drill.duplicated)],
  ];
  if (drill.backup) figures.push([t.drillCompared, number(drill.backup.compared)]);
  return (
    <>
      <Facts
        of={[
          [
            title,
            <>
              {when(drill.ended)} <Badge tone={resultTones[drill.result]}>{labelFor(t, drill.result)}</Badge>
            </>,
          ],
          ...(drill.sent > 0 ? figures : []),
        ]}
      />
      {drill.reason && <p>{said(drill.reason)}</p>}
    </>
  );
}
