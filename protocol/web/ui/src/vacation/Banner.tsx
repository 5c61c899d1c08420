// Reminds the user that the auto-reply is on.
import { useEffect, useState } from 'preact/hooks';
import { set } from '../core/jmap';
import { href } from '../core/router';
import { common } from '../core/words';
import { Button, fail, toast } from '../kit';
import { isAnswering, t, useVacation } from './Vacation';

const checkEveryMs = 60_000;

export function VacationBanner() {
  const loaded = useVacation();
  // The first and the last day pass without any change on the server.
  const [, setNow] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), checkEveryMs);
    return () => clearInterval(timer);
  }, []);

  async function turnOff() {
    await set('VacationResponse', { update: { singleton: { isEnabled: false } } });
    toast(t.turnedOff);
    loaded.reload();
  }

  const notice = loaded.value?.[0];
  if (!notice || !isAnswering(notice)) return null;
  return (
    <p class="vacation-banner">
      {t.answering}
      <Button kind="quiet" onClick={() => turnOff().catch(fail)}>
        {t.turnOff}
      </Button>
      <a class="button quiet" href={href('settings', 'vacation')} title={t.settings}>
        {common.settings}
      </a>
    </p>
  );
}
