import type { Directory, DirectorySetting } from '../api.gen';
import { askForm, listOf, read, Select, TextArea, TextField, verbatim, type Binder } from '../kit';
import { withPins } from './Certificates';
import { previewThen } from './Changes';
import { labels, t } from './words';

type Settings = Record<string, string>;

export const presets: Settings = { ad: 'Active Directory', samba: 'Samba', openldap: 'OpenLDAP', freeipa: 'FreeIPA', 389: '389 Directory Server' };

const basic = ['preset', 'domain', 'url', 'base-dn', 'bind-dn', 'ca'];

/** Adds a directory, named after its first domain, or changes one. Gives the name. */
export async function askSettings(old?: Directory) {
  const all = await read('directory.settings');
  const initial: Settings = { ...Object.fromEntries(all.map(s => [s.name, ''])), ...old?.own_settings, preset: old?.settings?.preset ?? 'ad', password: '' };
  return askForm({
    title: old ? t.edit : t.add, action: t.tryIt, wide: true, initial,
    fields: (field, values) => <Fields all={all} field={field} preset={values.preset} isNew={!old} />,
    async submit({ password, ...settings }) {
      const name = old?.name ?? (listOf(settings.domain)[0] ?? '').toLowerCase();
      const pinned = await withPins(name, !old, settings);
      if (!pinned || !(await previewThen(old ? 'set' : 'add', { name, settings: pinned, password }))) throw new Error(t.notApplied);
      return name;
    },
  });
}

function Fields({ all, field, preset, isNew }: { all: DirectorySetting[]; field: Binder<Settings>; preset: string; isNew: boolean }) {
  const text = (name: string) => ({ label: labels[name] ?? name, ...verbatim, ...field(name) });
  return (
    <>
      <div class="columns">
        <Select label={labels.preset} options={Object.entries(presets)} {...field('preset')} />
        <TextField {...text('domain')} required placeholder="example.org" />
      </div>
      <TextField {...text('url')} required placeholder="ldaps://dc1.example.org" hint={t.commas} />
      <TextField {...text('base-dn')} required placeholder="dc=example,dc=org" />
      <div class="columns">
        <TextField {...text('bind-dn')} placeholder="cn=mail,dc=example,dc=org" />
        <TextField label={t.password} type="password" autocomplete="new-password" hint={isNew ? undefined : t.passwordStays} {...field('password')} />
      </div>
      <TextArea {...text('ca')} rows={3} placeholder="-----BEGIN CERTIFICATE-----" hint={t.caHint} />
      <details>
        <summary>{t.advanced}</summary>
        <div class="columns">
          {all.filter(s => !basic.includes(s.name)).map(s => <TextField key={s.name} {...text(s.name)} placeholder={s.presets?.[preset] || s.default} />)}
        </div>
      </details>
    </>
  );
}
