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

const encodings: [string, string][] = [['utf-8', 'UTF-8'], ['tcvn3', 'TCVN3 (ABC)'], ['vni', 'VNI'], ['viscii', 'VISCII'], ['windows-1258', 'Windows-1258'], ['windows-1252', 'Windows-1252']];

export function Import({ noun, name, file, domains, onClose }: Chosen & { domains: [string, string][]; onClose: () => void }) {
  const [domain, setDomain] = useState('');
  const [encoding, setEncoding] = useState('');
  const [sheet, setSheet] = useState('');
  /** Kept across previews, so that the choice remains after a sheet that cannot be read. */
  const [sheets, setSheets] = useState<string[]>([]);
  /** The random passwords that were downloaded. They go with each later request, so that their file stays true. */
  const [passwords, setPasswords] = useState<string>();
  const [result, setResult] = useState<ListReport>();
  const [busy, setBusy] = useState(false);
  const ask = (method: 'import' | 'import.preview') => callOnce(`${noun}.${method}`, { name, file, domain, encoding, sheet, passwords, separator: separator() }, patienceMs);
  const choices = JSON.stringify([domain, encoding, sheet]);
  const preview = useLoad(async () => {
    const report = await ask('import.preview');
    setSheets(report.sheets ?? []);
    return { choices, report };
  }, [choices]);
  const planned = preview.value?.choices === choices ? preview.value.report : undefined;
  const report = result ?? planned;
  const unsaved = !!planned?.passwords && planned.passwords !== passwords;
  const hasWork = !result && !!(planned?.created || planned?.changed || planned?.strengthening);
  const asksDomain = domains.length > 1 && (!!domain || planned?.lines?.some(line => line.cause === 'domain'));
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
      {!result && !busy && (
        <div class="row wrap">
          {sheets.length > 1 && <Select label={t.sheet} value={sheet || planned?.sheet || ''} onValue={setSheet} options={sheets.map((each): [string, string] => [each, each])} />}
          <Select label={t.encoding} value={encoding} onValue={setEncoding} options={[['', t.detected], ...encodings]} />
          {asksDomain && <Select label={t.domainOfNames} value={domain} onValue={setDomain} options={[['', terms.none], ...domains]} />}
        </div>
      )}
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
