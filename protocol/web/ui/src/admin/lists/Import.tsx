// One file, from its preview to its import.
import { useState } from 'preact/hooks';
import { useKeptFocus } from '../../kit/keptFocus';
import type { ListReport } from '../api.gen';
import { ActionButton, Button, callOnce, explain, Pending, Section, Select, terms, useLoad } from '../kit';
import { decoded, download, separator } from './files';
import { Lines, Summary } from './Report';
import { t } from './words';

export type Noun = 'account' | 'alias';

export interface Chosen {
  noun: Noun;
  name: string;
  file: string;
}

const patienceMs = 15 * 60_000;

export function Import({ noun, name, file, domains, onClose }: Chosen & { domains: [string, string][]; onClose: () => void }) {
  const [domain, setDomain] = useState('');
  /** The random passwords that were downloaded. They go with each later request, so that their file stays true. */
  const [passwords, setPasswords] = useState<string>();
  const [result, setResult] = useState<ListReport>();
  const [busy, setBusy] = useState(false);
  const ask = (method: 'import' | 'import.preview') => callOnce(`${noun}.${method}`, { name, file, domain, passwords, separator: separator() }, patienceMs);
  const preview = useLoad(async () => ({ domain, report: await ask('import.preview') }), [domain]);
  const planned = preview.value?.domain === domain ? preview.value.report : undefined;
  const report = result ?? planned;
  const unsaved = !!planned?.passwords && planned.passwords !== passwords;
  const hasWork = !result && !!(planned?.created || planned?.changed || planned?.strengthening);
  const asksDomain = !result && !busy && domains.length > 1 && (!!domain || planned?.lines?.some(line => line.cause === 'domain'));
  useKeptFocus();

  function savePasswords() {
    download(`${name.replace(/\.\w+$/, '')}-passwords.csv`, decoded(planned!.passwords!));
    setPasswords(planned!.passwords);
  }

  function start() {
    setBusy(true);
    return ask('import').then(setResult).finally(() => setBusy(false));
  }

  return (
    <Section title={name}>
      {asksDomain && <div class="row"><Select label={t.domainOfNames} value={domain} onValue={setDomain} options={[['', terms.none], ...domains]} /></div>}
      {report ? <Summary of={report} busy={busy} /> : preview.error ? <p class="notice error" role="alert">{explain(preview.error)}</p> : <Pending />}
      {unsaved && <p class="notice">{t.saveFirst}</p>}
      <div class="row wrap">
        {planned?.passwords && <Button kind={unsaved ? 'primary' : undefined} onClick={savePasswords}>{t.savePasswords}</Button>}
        {hasWork && <ActionButton kind={unsaved ? undefined : 'primary'} disabled={unsaved} run={start}>{t.start}</ActionButton>}
        <Button disabled={busy} onClick={onClose}>{result ? terms.done : t.back}</Button>
      </div>
      {report && <Lines of={report} />}
    </Section>
  );
}
