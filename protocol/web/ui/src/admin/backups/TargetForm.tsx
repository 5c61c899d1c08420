// The form for the backup target. Its secrets exist only while it is open.
import type { Backups } from '../api.gen';
import {
  ActionButton,
  askForm,
  type Binder,
  Checkbox,
  change,
  changeQuietly,
  FileField,
  offer,
  RadioGroup,
  read,
  refresh,
  secretInput,
  TestButton,
  TextField,
  toast,
  verbatim,
} from '../kit';
import { download } from '../lists/files';
import { t as tier } from '../tier/words';
import { form, t } from './words';

interface Values {
  kind: 'bucket' | 'directory';
  url: string;
  path: string;
  access_key: string;
  secret_key: string;
  encryption: 'newKey' | 'ownKey' | 'noKey';
  generated: string;
  keySaved: boolean;
  keyFiles: File[];
  adopt: boolean;
}

function initial({ location, encrypted }: Backups): Values {
  const isPath = location.startsWith('/');
  return {
    kind: isPath ? 'directory' : 'bucket',
    url: isPath ? '' : location,
    path: isPath ? location : '',
    access_key: '',
    secret_key: '',
    encryption: encrypted ? 'ownKey' : location ? 'noKey' : 'newKey',
    generated: '',
    keySaved: false,
    keyFiles: [],
    adopt: false,
  };
}

/** Like the command line, it sets no key that the administrator does not have in a file. */
async function keyOf({ encryption, generated, keySaved, keyFiles }: Values): Promise<string> {
  if (encryption === 'noKey') return '';
  if (encryption === 'newKey') {
    if (!generated || !keySaved) throw new Error(form.saveKeyFirst);
    return generated;
  }
  // Without the zero bytes, a file that an editor saved as UTF-16 reads like any other.
  const [key] =
    (await keyFiles[0].slice(0, 65_536).text()).replaceAll('\0', '').match(/^\W*AGE-SECRET-KEY-1\w+/im) ?? [];
  if (!key) throw new Error(form.keyFileEmpty);
  return key.replace(/^\W+/, '');
}

async function requestOf(values: Values) {
  const { kind, url, path, access_key, secret_key, adopt, encryption } = values;
  const place = kind === 'bucket' ? { location: url, access_key, secret_key } : { location: path };
  return { ...place, adopt, age_key: await keyOf(values), unencrypted: encryption === 'noKey' };
}

export const askTarget = (current: Backups) =>
  askForm({
    title: current.location ? t.changeTarget : t.setTarget,
    initial: initial(current),
    fields: (field, values) => (
      <>
        <RadioGroup
          label={form.kind}
          options={[
            ['bucket', form.bucket],
            ['directory', form.directory],
          ]}
          {...field('kind')}
        />
        {values.kind === 'bucket' ? (
          <>
            <TextField
              label={form.url}
              hint={form.urlHint}
              placeholder="https://s3.example.net/backups/mail"
              type="url"
              required
              {...verbatim}
              {...field('url')}
            />
            <TextField
              label={tier.accessKey}
              hint={tier.accessKeyHint}
              required
              {...verbatim}
              {...field('access_key')}
            />
            <TextField label={tier.secretKey} required {...secretInput} {...field('secret_key')} />
          </>
        ) : (
          <TextField
            label={form.path}
            hint={form.pathHint(current.directories?.join(', ') ?? '–')}
            pattern=".*\S.*"
            required
            {...verbatim}
            {...field('path')}
          />
        )}
        <Encryption field={field} values={values} />
        {(values.kind === 'bucket' || values.path === current.location) && (
          <Checkbox label={form.adopt} hint={form.adoptHint} {...field('adopt')} />
        )}
        <p class="muted">{form.secretsKey}</p>
        <TestButton label={form.test} values={values} run={() => test(values)} />
      </>
    ),
    submit: async values => change('backup.configure', await requestOf(values)),
  });

async function test(values: Values) {
  await changeQuietly('backup.configure', { ...(await requestOf(values)), dry_run: true });
  return form.works;
}

function Encryption({ field, values: { encryption, generated } }: { field: Binder<Values>; values: Values }) {
  async function downloadKey() {
    const file = generated || (await read('backup.generate-key')).file;
    field('generated').onValue(file);
    download('quorumail-backup.key', file, 'application/octet-stream');
  }
  return (
    <>
      <RadioGroup
        label={t.encryption}
        options={[
          ['newKey', form.newKey],
          ['ownKey', form.ownKey],
          ['noKey', form.noKey],
        ]}
        {...field('encryption')}
      />
      <p class="notice warning">{encryption === 'noKey' ? form.noKeyWarning : form.keyWarning}</p>
      {encryption === 'newKey' && (
        <ActionButton icon="download" run={downloadKey}>
          {form.download}
        </ActionButton>
      )}
      {encryption === 'newKey' && generated && <Checkbox label={form.keySaved} {...field('keySaved')} />}
      {encryption === 'ownKey' && <FileField label={form.keyFile} required {...field('keyFiles')} />}
    </>
  );
}

export async function checkTarget() {
  await read('backup.check').finally(refresh);
  toast(t.checked);
}

export const turnOff = () =>
  offer({ title: `${t.turnOff}?`, text: t.turnOffDoes, action: t.turnOff, danger: true }, 'backup.configure', {
    location: '',
  });
