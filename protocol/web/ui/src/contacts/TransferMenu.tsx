// Import and export of contacts.
import { useRef, useState } from 'preact/hooks';
import { call } from '../core/jmap';
import { saveFile } from '../core/saveFile';
import { common } from '../core/words';
import { ask, Button, Dialog, explain, fail, Menu, toast } from '../kit';
import { type Card, fullName } from './cards';
import { files } from './fileWords';
import { importFile, type Outcome } from './importFile';

const formats = { vcard: { extension: 'vcf', type: 'text/vcard' }, csv: { extension: 'csv', type: 'text/csv' } };
const maxShownFailures = 10;

interface Exported {
  text: string;
  omittedPhotos?: number;
}

/** The export covers the group, if one is given, or else all contacts. */
export function TransferMenu({ group }: { group?: Card }) {
  async function exportAs(format: keyof typeof formats) {
    const { text, omittedPhotos } = await call<Exported>('ContactFile/export', { format, group: group?.id });
    saveFile(
      `${group ? fullName(group) : 'contacts'}.${formats[format].extension}`,
      new Blob([text], { type: formats[format].type }),
    );
    if (omittedPhotos) toast(files.unexportedPhotos(omittedPhotos));
  }
  return (
    <Menu
      label={files.transfer}
      items={[
        { label: files.import, icon: 'up', run: () => ask(close => <ImportDialog close={close} />) },
        { label: files.exportVCard, icon: 'download', run: () => exportAs('vcard').catch(fail) },
        { label: files.exportCSV, icon: 'download', run: () => exportAs('csv').catch(fail) },
      ]}
    />
  );
}

function ImportDialog({ close }: { close: () => void }) {
  const [state, setState] = useState<{ progress?: number; outcome?: Outcome; error?: unknown }>({});
  const picker = useRef<HTMLInputElement>(null);
  const busy = state.progress !== undefined;

  async function start(input: HTMLInputElement) {
    const file = input.files?.[0];
    if (!file) return;
    setState({ progress: 0 });
    try {
      setState({ outcome: await importFile(file, progress => setState({ progress })) });
    } catch (error) {
      setState({ error });
    }
    input.value = ''; // so that the corrected file can be chosen again
  }

  return (
    <Dialog title={files.import} onClose={close}>
      <p>{files.importHint}</p>
      <input
        ref={picker}
        type="file"
        name="files"
        accept=".vcf,.vcard,.csv,.tsv,.txt"
        hidden
        onChange={event => start(event.currentTarget)}
      />
      <div role="status">
        {busy && files.importing(Math.round(100 * (state.progress ?? 0)))}
        {state.outcome && <Report {...state.outcome} />}
      </div>
      {!!state.error && (
        <p class="notice error" role="alert">
          {explain(state.error)}
        </p>
      )}
      <div class="row end">
        <Button onClick={() => close()}>{common.close}</Button>
        <Button kind="primary" disabled={busy} onClick={() => picker.current?.click()}>
          {files.file}
        </Button>
      </div>
    </Dialog>
  );
}

const Report = ({ added, existing, omittedPhotos, failures, warnings }: Outcome) => (
  <>
    <p>
      <b>{files.added(added)}</b> {existing > 0 && files.existing(existing)}{' '}
      {omittedPhotos > 0 && files.omittedPhotos(omittedPhotos)}
    </p>
    {failures.length > 0 && <p class="field-error">{files.failures(failures.length)}</p>}
    {failures.slice(0, maxShownFailures).map(failure => (
      <p key={failure}>{failure}</p>
    ))}
    {warnings.map(warning => (
      <p key={warning}>{warning}</p>
    ))}
  </>
);
