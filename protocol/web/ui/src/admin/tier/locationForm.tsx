// The form for the object store's location and keys. The secret key exists only while the form is open.
import { signal } from '@preact/signals';
import type { Tier } from '../api.gen';
import { type ApiError, askForm, type Binder, Checkbox, change, TextField, verbatim } from '../kit';
import { t } from './words';

const blank = { location: '', endpoint: '', region: '', access_key: '', secret_key: '', adopt: false };

const needsEndpoint = (location: string) => /^\s*s3:/i.test(location);

export function askLocation(tier: Tier) {
  const off = tier.state === 'off';
  // Adoption is offered only after the server has refused a location for lacking the mail.
  const lacksMail = signal(false);
  return askForm({
    title: off ? t.setUp : t.change,
    action: off ? t.turnOn : undefined,
    initial: { ...blank, location: tier.location ?? '' },
    fields: (field, { location }) => (
      <>
        <p>{off ? t.setUpDoes(tier.age) : t.changeDoes}</p>
        {tier.state === 'recalling' && <p class="notice warning">{t.stopsRecall}</p>}
        <Fields field={field} withEndpoint={needsEndpoint(location)} />
        {lacksMail.value && (
          <Checkbox label={t.objectsLost} hint={`${t.adoptWarning} ${t.adoptRepairs}`} {...field('adopt')} />
        )}
      </>
    ),
    submit: values =>
      change('tier.set', { ...values, endpoint: needsEndpoint(values.location) ? values.endpoint : '' }).catch(
        (error: Partial<ApiError>) => {
          if (error.codes?.includes('tier.mail-elsewhere')) lacksMail.value = true;
          throw error;
        },
      ),
  });
}

const Fields = ({ field, withEndpoint }: { field: Binder<typeof blank>; withEndpoint: boolean }) => (
  <>
    <TextField label={t.location} hint={t.locationHint} required {...verbatim} {...field('location')} />
    {withEndpoint && (
      <TextField
        label={t.endpoint}
        placeholder="https://s3.example.net"
        required
        {...verbatim}
        {...field('endpoint')}
      />
    )}
    <TextField label={t.region} hint={t.regionHint} {...verbatim} {...field('region')} />
    <TextField label={t.accessKey} hint={t.accessKeyHint} required {...verbatim} {...field('access_key')} />
    {/* Browsers ignore autocomplete="off" on a password, but they do not save or fill in a one-time code. */}
    <TextField label={t.secretKey} type="password" autocomplete="one-time-code" required {...field('secret_key')} />
  </>
);
