// The form that adds or edits an identity provider.
import { common } from '../../core/words';
import type { OIDCProvider } from '../api.gen';
import {
  addressesOf,
  askForm,
  type Binder,
  Checkbox,
  change,
  changed,
  listOf,
  secretInput,
  TextArea,
  TextField,
  terms,
  verbatim,
} from '../kit';
import { t } from './words';

export const redirectURI = (name: string) => `${location.origin}/auth/oidc/callback/${name}`;

const valuesOf = (p?: OIDCProvider) => ({
  name: p?.name ?? '',
  label: p?.label ?? '',
  issuer: p?.issuer ?? '',
  client_id: p?.client_id ?? '',
  client_secret: '',
  ca: p?.ca ?? '',
  domains: p?.domains?.join(', ') ?? '',
  scopes: p?.scopes?.join(', ') ?? 'openid, email, profile',
  address_claim: p?.address_claim ?? 'email',
  groups_claim: p?.groups_claim ?? 'groups',
  trust_addresses: p?.trust_addresses ?? false,
  create_accounts: p?.create_accounts ?? false,
  session_hours: String(p?.session_hours ?? 24),
  site_wide: p?.site_wide ?? false,
  required: p?.required ?? false,
  emergency_accounts: p?.emergency_accounts?.join(', ') ?? '',
  audiences: p?.audiences?.join(', ') ?? '',
  token_scope: p?.token_scope ?? '',
});

type Values = ReturnType<typeof valuesOf>;

const requestOf = async (values: Values) => ({
  ...values,
  issuer: values.issuer.trim(),
  client_id: values.client_id.trim(),
  client_secret: values.client_secret.trim(),
  domains: listOf(values.domains),
  scopes: listOf(values.scopes),
  session_hours: Number(values.session_hours),
  emergency_accounts: await addressesOf(values.emergency_accounts),
  audiences: listOf(values.audiences),
});

const Fields = ({ field, values, isNew }: { field: Binder<Values>; values: Values; isNew: boolean }) => (
  <>
    {isNew && <TextField label={terms.name} hint={t.nameHint} required {...verbatim} {...field('name')} />}
    <TextField label={t.label} required autocomplete="off" {...field('label')} />
    <TextField label={t.issuer} type="url" required readOnly={!isNew} {...verbatim} {...field('issuer')} />
    <TextField label={t.redirectURI} readOnly value={redirectURI(values.name)} onValue={() => {}} />
    <TextField label={t.clientID} required {...verbatim} {...field('client_id')} />
    <TextField
      label={t.secret}
      hint={isNew ? undefined : t.secretKept}
      required={isNew}
      {...secretInput}
      {...field('client_secret')}
    />
    <TextField label={t.domains} hint={t.commas} required {...verbatim} {...field('domains')} />
    <Checkbox label={t.createAccounts} {...field('create_accounts')} />
    <Checkbox label={t.siteWide} hint={t.siteWideHint} {...field('site_wide')} />
    <Checkbox label={t.required} hint={t.requiredHint} {...field('required')} />
    {values.required && (
      <TextField label={t.emergency} hint={t.emergencyHint} required {...verbatim} {...field('emergency_accounts')} />
    )}
    <TextField label={t.audiences} hint={t.audiencesHint} {...verbatim} {...field('audiences')} />
    {values.audiences && <TextField label={t.tokenScope} {...verbatim} {...field('token_scope')} />}
    <details>
      <summary>{t.advanced}</summary>
      <div class="stack">
        <TextField label={t.scopes} hint={t.commas} {...verbatim} {...field('scopes')} />
        <TextField label={t.addressClaim} {...verbatim} {...field('address_claim')} />
        <Checkbox label={t.trustAddresses} hint={t.trustHint} {...field('trust_addresses')} />
        <TextField label={t.groupsClaim} {...verbatim} {...field('groups_claim')} />
        <TextField label={t.sessionHours} type="number" {...field('session_hours')} />
        <TextArea label={t.ca} hint={t.caHint} {...verbatim} {...field('ca')} />
      </div>
    </details>
  </>
);

export const addProvider = () =>
  askForm({
    title: t.add,
    action: common.add,
    initial: valuesOf(),
    fields: (field, values) => <Fields field={field} values={values} isNew />,
    submit: async values => change('oidc.add', await requestOf(values)),
  });

export const editProvider = (provider: OIDCProvider) =>
  askForm({
    title: provider.name,
    initial: valuesOf(provider),
    fields: (field, values) => <Fields field={field} values={values} isNew={false} />,
    submit: async values =>
      change('oidc.set', {
        ...changed(await requestOf(valuesOf(provider)), await requestOf(values)),
        name: provider.name,
      }),
  });
