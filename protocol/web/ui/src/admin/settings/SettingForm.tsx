// The form of one setting.
import './settings.css';
import { useEffect, useId, useState } from 'preact/hooks';
import { href, route } from '../../core/router';
import { common } from '../../core/words';
import {
  type ApiError,
  Badge,
  Button,
  Checkbox,
  change,
  explain,
  Show,
  toast,
  translate,
  useLinkTarget,
  useRead,
} from '../kit';
import { Control, inWords } from './controls';
import { type Entry, entriesOf, helpOf, labelOf } from './entries';
import { t } from './words';

interface Draft {
  value: string;
  reset?: boolean;
  force?: boolean;
  /** A saved draft stays in view until the settings have been read again. */
  saved?: boolean;
  error?: ApiError;
}

function limits(setting: Entry): string {
  const range = !['choice', 'languages'].includes(setting.type) && translate(setting.range_message, setting.range);
  return [t.byDefault(inWords(setting, setting.default)), range && t.range(inWords(setting, range))]
    .filter(Boolean)
    .join(' ');
}

export function SettingForm({ setting }: { setting: Entry }) {
  const id = useId();
  const [draft, setDraft] = useState<Draft>();
  const [busy, setBusy] = useState(false);
  useEffect(() => setDraft(last => (last?.saved ? undefined : last)), [setting]);
  const linked = [setting.name, setting.storedName].find(name => name === route.value[1]);
  const form = useLinkTarget<HTMLFormElement>(linked);
  const pending = !!draft && !draft.saved && (draft.reset || draft.value !== setting.value);
  const forcible = draft?.error?.codes?.some(code => code.endsWith('.check-failed'));

  /** The button that was pressed disappears, so the focus returns to the control. */
  function show(next?: Draft) {
    setDraft(next);
    document.getElementById(id)?.focus();
  }

  async function save(event: Event) {
    event.preventDefault();
    if (!pending || busy) return;
    const { value, reset, force } = draft;
    setBusy(true);
    try {
      await change('set', reset ? { name: setting.name, reset } : { name: setting.name, value, force });
      show({ value, saved: true });
      toast(common.saved);
    } catch (error) {
      show({ ...draft, error: error as ApiError });
    }
    setBusy(false);
  }

  return (
    <form
      ref={form}
      class={linked ? 'setting linked' : 'setting'}
      data-setting={setting.name}
      aria-busy={busy}
      onSubmit={save}
    >
      <div>
        <label for={id}>{labelOf(setting.name)}</label> {setting.set && <Badge tone="good">{t.changed}</Badge>}
        <p id={`${id}-help`} class="muted">
          {helpOf(setting)}
        </p>
        <a class="setting-key" href={href('settings', setting.name)} translate={false}>
          {setting.name}
        </a>
      </div>
      <div class="field">
        <Control
          setting={setting}
          value={draft?.value ?? setting.value}
          onValue={value => setDraft({ value })}
          attributes={{ id, 'aria-invalid': !!draft?.error, 'aria-describedby': `${id}-note ${id}-help` }}
        />
        {draft?.error ? (
          <small key="error" id={`${id}-note`} class="field-error" role="alert">
            {explain(draft.error)}
          </small>
        ) : (
          <small id={`${id}-note`} class="muted">
            {limits(setting)}
          </small>
        )}
        {draft && forcible && (
          <Checkbox label={t.force} value={!!draft.force} onValue={force => setDraft({ ...draft, force })} />
        )}
        <div class="row wrap">
          {pending && (
            <Button type="submit" kind="primary" aria-disabled={busy}>
              {common.save}
            </Button>
          )}
          {pending && <Button onClick={() => show()}>{common.cancel}</Button>}
          {!pending && setting.set && (
            <Button onClick={() => show({ value: setting.default, reset: true })}>{t.reset}</Button>
          )}
        </div>
      </div>
    </form>
  );
}

/** The forms of some settings, for the screen of the feature that they belong to. */
export const SettingList = ({ names }: { names: string[] }) => (
  <Show of={useRead('settings', {}, 10)}>
    {settings => (
      <div>
        {entriesOf(settings)
          .filter(s => names.includes(s.name))
          .map(s => (
            <SettingForm key={s.name} setting={s} />
          ))}
      </div>
    )}
  </Show>
);
