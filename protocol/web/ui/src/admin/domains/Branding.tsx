// The name and logo that a domain's users see.
import { reloadBrand } from '../../core/brand';
import { BrandMark } from '../../shell/BrandMark';
import type { Brand } from '../api.gen';
import { ActionButton, askForm, Checkbox, change, Section, Show, TextField, useRead } from '../kit';
import { encoded } from '../lists/files';
import { t } from './brandWords';

const maxLogoBytes = 512 << 10;

const edit = (domain: string, { name = '', logo }: Brand) =>
  askForm({
    title: `${t.title}: ${domain}`,
    initial: { name, file: undefined as File | undefined, removeLogo: false },
    fields: field => (
      <>
        <TextField label={t.name} maxLength={60} autocomplete="off" {...field('name')} />
        <label class="field">
          <b>{t.logo}</b>
          <input
            class="input"
            name="logo"
            type="file"
            accept="image/png,image/jpeg,image/gif"
            onChange={event => field('file').onValue(event.currentTarget.files?.[0])}
          />
          <small class="muted">{t.logoHint}</small>
        </label>
        {logo && <Checkbox label={t.removeLogo} {...field('removeLogo')} />}
      </>
    ),
    async submit({ name, file, removeLogo }) {
      if (file && file.size > maxLogoBytes) throw new Error(t.tooLarge);
      await change('domain.brand.set', { domain, name, logo: file && (await encoded(file)), remove_logo: removeLogo });
      reloadBrand();
    },
  });

export const Branding = ({ domain }: { domain: string }) => (
  <Section title={t.title} hint={t.hint(domain)}>
    <Show of={useRead('domain.brand.show', { domain })}>
      {brand => (
        <>
          {(brand.name || brand.logo) && <BrandMark {...brand} />}
          <ActionButton run={() => edit(domain, brand)}>{t.change}</ActionButton>
        </>
      )}
    </Show>
  </Section>
);
