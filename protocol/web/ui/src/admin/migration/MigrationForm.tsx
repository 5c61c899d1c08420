// The form that starts a migration, and tests it first.
import type { MigrationFailure, MigrationRequest, MigrationTest } from '../api.gen';
import { confirmCertificates } from '../directories/Certificates';
import {
  askForm,
  type Binder,
  Checkbox,
  change,
  changeQuietly,
  FileField,
  RadioGroup,
  Select,
  secretInput,
  TestButton,
  TextArea,
  TextField,
  verbatim,
} from '../kit';
import { encoded } from '../lists/files';
import { causes, form, t } from './words';

/** In Base64, it has to fit into a request of 1 MiB. */
const maxListBytes = 700_000;

const valuesOf = (r: Partial<MigrationRequest>) => ({
  server: r.server ?? '',
  security: r.security ?? '',
  login: r.client_id ? 'application' : r.master_user ? 'master' : 'own',
  master_user: r.master_user ?? '',
  tenant: r.tenant ?? '',
  client_id: r.client_id ?? '',
  scope: 'one',
  address: r.address ?? '',
  user: r.user ?? '',
  files: [] as File[],
  password: '',
  exclude: r.exclude?.join('\n') ?? '',
  ignore_quota: !!r.ignore_quota,
});

type Values = ReturnType<typeof valuesOf>;

const asksPassword = ({ scope, login }: Values) => scope === 'one' || login !== 'own';

async function requestOf(values: Values): Promise<MigrationRequest> {
  const { server, security, login, master_user, tenant, client_id, scope, address, user, files, ignore_quota } = values;
  if (scope === 'many' && files[0].size > maxListBytes) throw new Error(form.listTooLarge);
  return {
    server,
    security,
    ignore_quota,
    password: asksPassword(values) ? values.password : '',
    exclude: values.exclude.split('\n').filter(line => line.trim()),
    ...(login === 'master' && { master_user }),
    ...(login === 'application' && { tenant, client_id }),
    ...(scope === 'one' ? { address, user } : { list: await encoded(files[0]) }),
  };
}

const failureText = ({ cause, error }: MigrationFailure) => `${causes[cause] ?? causes.other} (${error})`;

/** With an earlier request, the form shows its values. */
export function askMigration(earlier: Partial<MigrationRequest> = {}) {
  /** The certificates that the administrator has confirmed, by server. */
  const pins = new Map<string, string>();

  async function test(values: Values): Promise<[MigrationRequest, MigrationTest]> {
    const request = await requestOf(values);
    if (request.security !== 'none') request.fingerprint = pins.get(values.server);
    const result = await changeQuietly('migration.test', request);
    if (!result.untrusted) return [request, result];
    if (!(await confirmCertificates([{ ...result.untrusted, url: values.server }]))) throw new Error(form.notTrusted);
    pins.set(values.server, result.untrusted.fingerprint);
    return test(values);
  }

  async function describeTest(values: Values) {
    const [, { failure, accounts, address, folders, messages }] = await test(values);
    if (failure) throw new Error(failureText(failure));
    return `${form.works(address, folders, messages)} ${accounts > 1 ? form.inList(accounts) : ''}`;
  }

  async function start(values: Values) {
    const [request, { failure, accounts }] = await test(values);
    // One wrong password in a list must not hold up the other accounts.
    const onlyThisAccount = accounts > 1 && values.login === 'own' && failure?.cause === 'login';
    if (failure && !onlyThisAccount) throw new Error(failureText(failure));
    await change('migration.start', request);
  }

  if (earlier.server && earlier.fingerprint) pins.set(earlier.server, earlier.fingerprint);
  return askForm({
    title: earlier.server ? t.edit : t.add,
    action: form.start,
    initial: valuesOf(earlier),
    fields: (field, values) => (
      <>
        <Server field={field} values={values} />
        <Accounts field={field} values={values} />
        <details open={!!earlier.exclude?.length || earlier.ignore_quota}>
          <summary>{form.more}</summary>
          <div class="stack">
            <TextArea label={form.exclude} hint={form.excludeHint} rows={2} {...verbatim} {...field('exclude')} />
            <Checkbox label={form.ignoreQuota} {...field('ignore_quota')} />
          </div>
        </details>
        <TestButton label={form.test} values={values} run={() => describeTest(values)} />
      </>
    ),
    submit: start,
  });
}

interface Part {
  field: Binder<Values>;
  values: Values;
}

const Server = ({ field, values: { login } }: Part) => (
  <>
    <TextField label={form.server} hint={form.serverHint} required {...verbatim} {...field('server')} />
    <Select
      label={form.security}
      options={[
        ['', form.automatic],
        ['tls', 'TLS'],
        ['starttls', 'STARTTLS'],
        ['none', form.none],
      ]}
      {...field('security')}
    />
    <Select
      label={form.login}
      options={[
        ['own', form.own],
        ['master', form.master],
        ['application', form.application],
      ]}
      {...field('login')}
    />
    {login === 'master' && <TextField label={form.masterUser} required {...verbatim} {...field('master_user')} />}
    {login === 'application' && (
      <TextField
        label={form.tenant}
        placeholder="example.onmicrosoft.com"
        required
        {...verbatim}
        {...field('tenant')}
      />
    )}
    {login === 'application' && <TextField label={form.clientId} required {...verbatim} {...field('client_id')} />}
    {login !== 'own' && (
      <TextField
        label={login === 'master' ? form.password : form.clientSecret}
        required
        {...secretInput}
        {...field('password')}
      />
    )}
  </>
);

const Accounts = ({ field, values: { scope, login } }: Part) => (
  <>
    <RadioGroup
      label={form.scope}
      options={[
        ['one', form.one],
        ['many', form.many],
      ]}
      {...field('scope')}
    />
    {scope === 'many' ? (
      <FileField label={form.list} hint={form.listHint} required {...field('files')} />
    ) : (
      <>
        <TextField label={form.address} required {...verbatim} {...field('address')} />
        <TextField label={form.user} hint={form.userHint} {...verbatim} {...field('user')} />
        {login === 'own' && <TextField label={form.password} required {...secretInput} {...field('password')} />}
      </>
    )}
  </>
);
