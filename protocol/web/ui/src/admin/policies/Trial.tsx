// Trying a message against the rules.
import { useState } from 'preact/hooks';
import type { RuleVerdict } from '../api.gen';
import { Dialog, Form, addressesOf, Noted, read, Select, Table, TextArea, TextField, useFields, verbatim } from '../kit';
import { actions, directions, fields, t, verdicts } from './words';

const maxFileBytes = 10 << 20;

const base64 = (blob: Blob) => new Promise<string>((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve((reader.result as string).split(',')[1] ?? '');
  reader.onerror = () => reject(reader.error);
  reader.readAsDataURL(blob);
});

export function Trial({ close }: { close: () => void }) {
  const [{ from, to, client, direction, subject, body }, field] = useFields({ from: '', to: '', client: '', direction: 'in', subject: '', body: '' });
  const [file, setFile] = useState<File>();
  const [verdict, setVerdict] = useState<RuleVerdict>();
  async function run() {
    setVerdict(undefined);
    if (file && file.size > maxFileBytes) throw new Error(t.tooLarge);
    const message = await base64(file ?? new Blob([`From: ${from}\nTo: ${to}\nSubject: ${subject}\nContent-Type: text/plain; charset=utf-8\n\n${body}\n`]));
    setVerdict(await read('policy.try', { message, from, to: await addressesOf(to), client: client.trim(), direction }));
  }
  return (
    <Dialog title={t.trial} wide onClose={close}>
      <p class="muted">{t.trialHint}</p>
      <Form action={t.tryIt} onSubmit={run}>
        <div class="pair">
          <TextField label={fields.sender} {...verbatim} {...field('from')} />
          <TextField label={fields.recipient} {...verbatim} {...field('to')} />
          <TextField label={fields.client} {...verbatim} {...field('client')} />
          <Select label={t.direction} options={[['in', directions.in], ['out', directions.out]]} {...field('direction')} />
        </div>
        {!file && <><TextField label={fields.subject} {...field('subject')} /><TextArea label={fields.body} rows={2} {...field('body')} /></>}
        <label class="field">{t.file}<input class="input" type="file" onChange={event => setFile(event.currentTarget.files?.[0])} /></label>
      </Form>
      <div role="status">{verdict && <Outcome {...verdict} />}</div>
    </Dialog>
  );
}

const reveal = (element: HTMLElement | null) => void element?.scrollIntoView({ block: 'nearest' });

const Outcome = ({ verdict, matches, truncated, skips_attachment_check }: RuleVerdict) => (
  <div class="stack" ref={reveal}>
    <p class={verdict === 'accept' ? 'notice' : 'notice warning'}><b>{verdicts[verdict] ?? verdict}</b> {skips_attachment_check && t.exempt} {truncated && t.truncated}</p>
    <Table rows={matches} empty={t.noMatch}
      columns={[[t.rule, m => m.id], [t.action, m => <Noted note={!m.counts && t.overruled}>{actions[m.action]}</Noted>], [t.found, m => <Noted note={m.legacy && t.legacy}>{m.excerpt}</Noted>]]} />
  </div>
);
