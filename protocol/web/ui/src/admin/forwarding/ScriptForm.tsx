// Editing a Sieve script. One that webmail wrote is also shown as its filters.
import './script.css';
import { type Filter, readScript, writeScript } from '../../filters/sieve';
import type { SieveScript } from '../api.gen';
import { askForm, Checkbox, change, read, TextArea, TextField, terms, verbatim } from '../kit';
import { t } from './words';

interface Text {
  value: string;
  onValue: (text: string) => void;
}

function put(account: string, name: string, text: string, activate = false) {
  const bytes = new TextEncoder().encode(text.replaceAll('\n', '\r\n'));
  return change('sieve.put', {
    account,
    name,
    activate,
    text: btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join('')),
  });
}

const ScriptText = (text: Text) => (
  <div class="script-text">
    <TextArea label={t.text} rows={14} required {...verbatim} {...text} />
  </div>
);

export async function editScript(account: string, name: string) {
  const text = ((await read('sieve.get', { account, name })).text ?? '').replaceAll('\r\n', '\n');
  const fromWebmail = !!readScript(text);
  await askForm({
    title: t.script(name),
    wide: true,
    initial: { text },
    fields: field =>
      fromWebmail ? (
        <>
          <Filters {...field('text')} />
          <details>
            <summary>{t.asText}</summary>
            <p class="muted">{t.asTextHint}</p>
            <ScriptText {...field('text')} />
          </details>
        </>
      ) : (
        <ScriptText {...field('text')} />
      ),
    submit: async values => values.text === text || put(account, name, values.text),
  });
}

/** Turns single filters on and off in the way of webmail, which can then still show them. */
function Filters({ value, onValue }: Text) {
  const forms = readScript(value);
  if (!forms) return null;
  const turn = (filter: Filter, on: boolean) =>
    onValue(
      writeScript({ ...forms, filters: forms.filters.map(other => (other === filter ? { ...filter, on } : other)) }),
    );
  return (
    <div>
      {forms.filters.map(filter => {
        const to = filter.actions
          .filter(({ verb }) => verb === 'forward' || verb === 'redirect')
          .map(action => action.value);
        return (
          <Checkbox
            key={filter.id}
            label={String(filter.name)}
            hint={to.length ? `${t.to} ${to.join(', ')}` : undefined}
            value={filter.on}
            onValue={on => turn(filter, on)}
          />
        );
      })}
    </div>
  );
}

export const addScript = (account: string, existing: SieveScript[]) =>
  askForm({
    title: t.add,
    wide: true,
    initial: { name: '', text: '' },
    fields: field => (
      <>
        <TextField label={terms.name} required {...verbatim} {...field('name')} />
        <ScriptText {...field('text')} />
      </>
    ),
    async submit({ name, text }) {
      if (existing.some(script => script.name === name.normalize())) throw new Error(t.exists);
      await put(account, name, text, !existing.some(script => script.active));
    },
  });
