// The settings for writing.
import './identities.css';
import { fullAddress } from '../core/format';
import { set } from '../core/jmap';
import type { Screen } from '../core/parts';
import { common } from '../core/words';
import { ask, Avatar, Button, Checkbox, confirm, fail, IconButton, Pending, Section, Select, useLoad } from '../kit';
import { plainByDefault, undoSeconds } from '../write/preferences';
import { identities, loadIdentities, type Identity } from './identities';
import { IdentityDialog } from './IdentityDialog';
import { t } from './words';

export const writingSettings: Screen = { id: 'writing', icon: 'edit', title: () => t.title, View };

const edit = (identity?: Identity) => ask(close => <IdentityDialog identity={identity} close={close} />);

async function remove({ id, email }: Identity) {
  if (await confirm({ title: `${t.delete(email)}?`, action: common.delete, danger: true })) await set('Identity', { destroy: [id] }).then(loadIdentities).catch(fail);
}

function View() {
  const loaded = useLoad(loadIdentities);
  if (!loaded.value) return <Pending of={loaded} />;
  return (
    <div class="stack identities">
      <Section title={t.identities} hint={t.identitiesHint}>
        <ul class="items">
          {identities.value.map(identity => (
            <li key={identity.id}>
              <Avatar address={identity} />
              <div class="grow">
                <p class="clip">{fullAddress(identity)}</p>
                <p class="clip muted">{identity.textSignature || (!identity.htmlSignature && t.noSignature)}</p>
              </div>
              {identity.mayDelete && <IconButton icon="trash" label={t.delete(identity.email)} onClick={() => remove(identity)} />}
              <IconButton icon="edit" label={t.edit(identity.email)} onClick={() => edit(identity)} />
            </li>
          ))}
        </ul>
        <Button icon="plus" onClick={() => edit()}>{t.add}</Button>
      </Section>
      <Section title={t.sending} hint={t.here}>
        <Select name="undo" label={t.undo} value={String(undoSeconds.value)} onValue={chosen => (undoSeconds.value = Number(chosen))}
          options={[0, 5, 10, 20, 30, 60, 120].map(n => [String(n), n ? t.seconds(n) : t.noDelay])} />
        <Checkbox name="plain" label={t.plain} value={plainByDefault.value} onValue={on => (plainByDefault.value = on)} />
      </Section>
    </div>
  );
}
