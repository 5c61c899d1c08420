import { useState } from 'preact/hooks';
import type { Screen } from '../core/parts';
import { common } from '../core/words';
import { Checkbox, Form, Pending, Section, TextField, toast, useLoad } from '../kit';
import { selfService } from './withPassword';
import { t } from './words';

export const forwardingSettings: Screen = { id: 'forwarding', icon: 'forward', title: () => t.forwarding, View: Forwarding };

interface Setting {
  addresses: string[];
  keepCopy: boolean;
}

function Forwarding() {
  const loaded = useLoad(() => selfService<Setting>('Forwarding/get'));
  return loaded.value ? <ForwardingForm {...loaded.value} /> : <Pending of={loaded} />;
}

function ForwardingForm(stored: Setting) {
  const [on, setOn] = useState(stored.addresses.length > 0);
  const [text, setText] = useState(stored.addresses.join(', '));
  const [keepCopy, setKeepCopy] = useState(stored.keepCopy || !on);
  async function save() {
    const addresses = on ? (text.match(/[^\s,;]+/g) ?? [text]) : [];
    const wrong = addresses.find(address => !/^[^@]+@[^@]+$/.test(address));
    if (wrong) throw new Error(t.noAddress(wrong));
    await selfService('Forwarding/set', { addresses, keepCopy });
    toast(common.saved);
  }
  return (
    <Section title={t.forwardTitle} hint={t.forwardHint}>
      <Form onSubmit={save}>
        <Checkbox label={t.forwardOn} name="forward" value={on} onValue={setOn} />
        {on && <TextField label={t.forwardTo} hint={t.forwardToHint} name="to" inputMode="email" autocapitalize="none" required value={text} onValue={setText} />}
        {on && <Checkbox label={t.keepCopy} name="keep" value={keepCopy} onValue={setKeepCopy} />}
      </Form>
    </Section>
  );
}
