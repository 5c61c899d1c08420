// Making or changing one identity.
import { useState } from 'preact/hooks';
import { size } from '../core/format';
import { JmapError, set } from '../core/jmap';
import type { Address } from '../core/types';
import { Dialog, Form, TextField } from '../kit';
import { checkedAddress, formatAddress, parseAddresses } from '../write/addresses';
import { outgoing } from '../write/clean';
import { Editor } from '../write/Editor';
import { signatureOf } from '../write/signature';
import { htmlToText } from '../write/text';
import { identityFor, loadIdentities, type Identity } from './identities';
import { t } from './words';

/** The image goes with every message, and has to fit into the identity's record. */
const maxImageBytes = 150 * 1024;

export function IdentityDialog({ identity, close }: { identity?: Identity; close: () => void }) {
  const listed = (addresses?: Address[] | null) => addresses?.map(formatAddress).join(', ') ?? '';
  const { name, email } = identity ?? identityFor([]);
  const [form, setForm] = useState({ name, email, replyTo: listed(identity?.replyTo), bcc: listed(identity?.bcc) });
  const [signature, setSignature] = useState(() => (identity ? signatureOf(identity) : ''));
  const [problem, setProblem] = useState('');
  const field = (key: keyof typeof form) => ({ name: key, label: t[key], value: form[key], onValue: (text: string) => setForm(now => ({ ...now, [key]: text })) });

  async function save() {
    const properties = { name: form.name.trim().normalize(), replyTo: addressList(form.replyTo), bcc: addressList(form.bcc), ...signatures(signature) };
    if (identity) await set('Identity', { update: { [identity.id]: properties } });
    else await create({ ...properties, email: checkedAddress(form.email.trim()) });
    await loadIdentities();
    close();
  }

  async function addImage(file: File) {
    setProblem(file.size > maxImageBytes ? t.largeImage(size(maxImageBytes)) : '');
    if (file.size > maxImageBytes) return undefined;
    return `data:${file.type};base64,${btoa(Array.from(new Uint8Array(await file.arrayBuffer()), byte => String.fromCharCode(byte)).join(''))}`;
  }

  return (
    <Dialog wide title={identity ? t.edit(email) : t.add} onClose={close}>
      <Form onSubmit={save} onCancel={close}>
        <div class="identity-fields">
          <TextField {...field('name')} autocomplete="name" />
          <TextField {...field('email')} readOnly={!!identity} inputMode="email" autocomplete="off" />
          <TextField {...field('replyTo')} placeholder={t.optional} inputMode="email" autocomplete="off" />
          <TextField {...field('bcc')} placeholder={t.optional} inputMode="email" autocomplete="off" />
        </div>
        <fieldset class="identity-signature">
          <legend>{t.signature}</legend>
          <Editor label={t.signature} html={signature} onHTML={setSignature} addImage={addImage} />
        </fieldset>
        {problem && <p class="field-error" role="alert">{problem}</p>}
      </Form>
    </Dialog>
  );
}

const addressList = (text: string) => (text.trim() ? parseAddresses(text).map(({ name, email }) => ({ name, email: checkedAddress(email) })) : null);

function signatures(html: string) {
  const body = outgoing(html.normalize());
  const textSignature = htmlToText(body.innerHTML).trim();
  return { textSignature, htmlSignature: textSignature || body.querySelector('img') ? body.innerHTML : '' };
}

/** With ifInState a repeated request fails instead of making a second identity. */
async function create(identity: Partial<Identity>) {
  const before = await loadIdentities();
  try {
    await set('Identity', { ifInState: before.state, create: { new: identity } });
  } catch (error) {
    if (error instanceof JmapError && error.type === 'forbiddenFrom') throw new Error(t.forbidden);
    const { list } = await loadIdentities();
    if (!list.some(({ id, email }) => email === identity.email && before.list.every(old => old.id !== id))) throw error;
  }
}
