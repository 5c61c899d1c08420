// Hand-written scripts, as text.
import { useRef, useState } from 'preact/hooks';
import { JmapError } from '../core/jmap';
import { language } from '../core/preferences';
import { common } from '../core/words';
import { ask, Button, Checkbox, confirm, Dialog, fail, Form, IconButton, Section, TextArea, TextField, toast } from '../kit';
import { chooseScript, deleteScript, runs, saveScript, type Script, type Stored } from './store';
import { t } from './words';

export function Scripts({ stored, reload }: { stored: Stored; reload: () => void }) {
  const scripts = stored.scripts.filter(script => script !== stored.ours);
  const chosen = (script: Script) => script.isActive || stored.active?.forms?.next === script.name;
  const open = (script?: Script) => ask(close => <ScriptForm script={script} onClose={close} />).then(reload);
  async function remove(script: Script) {
    if (!(await confirm({ title: t.deleteScript(script.name), action: common.delete, danger: true }))) return;
    if (chosen(script)) await chooseScript();
    await deleteScript(script);
  }
  return (
    <Section title={t.scripts} hint={t.scriptsHint}>
      <ul class="items filter-scripts" hidden={scripts.length === 0}>
        {scripts.map(script => (
          <li key={script.id}>
            <div class="grow">
              <Checkbox label={script.name} hint={!chosen(script) && runs(stored, script) ? t.included : undefined} value={chosen(script)}
                onValue={on => chooseScript(on ? script : undefined).catch(fail).then(reload)} />
            </div>
            <div class="filter-buttons">
              <IconButton icon="edit" label={`${common.edit}: ${script.name}`} onClick={() => open(script)} />
              <IconButton icon="trash" label={`${common.delete}: ${script.name}`} onClick={() => remove(script).catch(fail).then(reload)} />
            </div>
          </li>
        ))}
      </ul>
      <Button icon="code" onClick={() => open()}>{t.newScript}</Button>
    </Section>
  );
}

function ScriptForm({ script, onClose }: { script?: Script; onClose: () => void }) {
  const [name, setName] = useState(script?.name ?? '');
  const [text, setText] = useState(script?.text ?? '');
  const [mistake, setMistake] = useState('');
  const box = useRef<HTMLDivElement>(null);
  async function save() {
    setMistake('');
    try {
      await saveScript(name.trim().normalize(), text, script, () => confirm({ title: name, text: t.replaceText, action: t.replace, danger: true }));
    } catch (error) {
      if (!(error instanceof JmapError)) throw error;
      const { line, reasons } = error.problem;
      if (error.type !== 'invalidSieve' || !line) throw error;
      setMistake(`${t.line} ${line}: ${reasons?.[language.value] ?? reasons?.en}`);
      return selectLine(box.current!.querySelector('textarea')!, line);
    }
    toast(common.saved);
    onClose();
  }
  return (
    <Dialog title={script?.name ?? t.newScript} onClose={onClose} wide>
      <Form onSubmit={save} onCancel={onClose}>
        {!script && <TextField name="name" label={t.name} required maxLength={128} autocomplete="off" value={name} onValue={setName} />}
        <div class="filter-source" ref={box}>
          <TextArea name="script" label={t.script} required rows={16} wrap="off" spellcheck={false} autocapitalize="off" error={mistake} value={text} onValue={setText} />
        </div>
      </Form>
    </Dialog>
  );
}

function selectLine(area: HTMLTextAreaElement, line: number) {
  const lines = area.value.split('\n').slice(0, Math.max(1, line));
  const end = lines.join('\n').length;
  area.focus();
  area.setSelectionRange(end - lines.at(-1)!.length, end);
  area.scrollTo(0, lines.length * parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2);
}
