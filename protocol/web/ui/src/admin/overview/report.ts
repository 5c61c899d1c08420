// The answer of "health" (ops/health), kept up to date.
import { useEffect, useState } from 'preact/hooks';
import { language } from '../../core/preferences';
import type { HealthReport, HealthText } from '../api.gen';
import { callOnce, translate, type ApiError, type Tone } from '../kit';

/** Findings of older nodes have no message, only a text for each of their languages. */
export const said = (text: HealthText): string => translate(text.message, Reflect.get(text, language.value) ?? text.en);

export const tones: Record<string, Tone | undefined> = { ok: 'good', advice: undefined, warning: 'warning', critical: 'bad' };

/** The headline is green only if the set-up is known to be complete. */
export const shownSeverity = ({ severity, setup }: HealthReport['verdict']): string => (severity === 'ok' && setup && setup !== 'complete' ? 'warning' : severity);

const everyMs = 2000;
const patienceMs = 8000;

/** Unlike `useRead` it does not wait out an outage, which is what this screen is to show. One failure alone may be an election. */
export function useReport() {
  const [state, setState] = useState<{ report?: HealthReport; error?: ApiError; failures: number }>({ failures: 0 });
  useEffect(() => {
    let wanted = true;
    async function ask() {
      if (!wanted) return;
      await callOnce('health', {}, patienceMs).then(
        report => setState({ report, failures: 0 }),
        error => setState(last => ({ ...last, error, failures: last.failures + 1 })));
      // A hidden tab gets no frames, and so asks nothing.
      setTimeout(() => requestAnimationFrame(ask), everyMs);
    }
    void ask();
    return () => void (wanted = false);
  }, []);
  return { report: state.report, error: state.failures > 1 ? state.error : undefined };
}
