// Repairs the tier from the newest backup, and shows the result.
import { useState } from 'preact/hooks';
import { number } from '../../core/format';
import type { TierRepair } from '../api.gen';
import { Copyable, callOnce, confirm, Facts, refresh, Section, Table, translate } from '../kit';
import { t } from './words';

/** A repair ends with its request, and may need much longer than `change` waits. */
const patienceMs = 12 * 3600_000;

export function useRepair() {
  const [running, setRunning] = useState(false);
  const [result, setResult] = useState<TierRepair>();
  async function start() {
    if (!(await confirm({ title: t.repair, text: t.repairDoes, action: t.repair }))) return;
    setResult(undefined);
    setRunning(true);
    try {
      setResult(await callOnce('tier.repair', {}, patienceMs));
    } finally {
      setRunning(false);
      refresh();
    }
  }
  return { start, running, result };
}

export function RepairResult(result: TierRepair) {
  const { objects, repaired, unreadable, backup_error, backup_error_message } = result;
  if (!objects && !unreadable)
    return (
      <p class="notice" role="status">
        {t.noDamage}
      </p>
    );
  return (
    <Section title={t.repairResult}>
      <Facts
        of={[
          [t.objectsRead, number(objects)],
          [t.repaired, number(repaired)],
          [t.unreadable, number(unreadable)],
        ]}
      />
      {backup_error && <p class="notice error">{t.backupFailed(translate(backup_error_message, backup_error))}</p>}
      {unreadable > 0 && <Unreadable {...result} />}
    </Section>
  );
}

const Unreadable = ({ messages }: TierRepair) => (
  <>
    <p class="notice warning" role="status">
      {t.otherBackup}
    </p>
    <Copyable text="quorumail tier repair --from LOCATION" />
    <Table rows={messages} empty="" columns={[[t.unreadable, name => name]]} />
  </>
);
