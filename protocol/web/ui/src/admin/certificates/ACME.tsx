// Automatic certificates. No ACME server is contacted before the administrator continues from the form.
import type { ACMERequest, ACMEServer, ClientCertificate } from '../api.gen';
import {
  ActionButton,
  askForm,
  Badge,
  change,
  changeQuietly,
  Facts,
  offer,
  Select,
  secretInput,
  TextArea,
  TextField,
  terms,
  translate,
  verbatim,
  when,
} from '../kit';
import { tls } from './words';

const letsEncrypt = 'https://acme-v02.api.letsencrypt.org/directory';
const staging = 'https://acme-staging-v02.api.letsencrypt.org/directory';

export function ACME({ state }: { state: ClientCertificate }) {
  const { on, server, issued, working, error, error_message, next_try, names } = state;
  const failing = !!error || names?.some(name => name.trouble);
  return (
    <>
      <Facts
        of={[
          [
            terms.state,
            <Badge key="state" tone={on ? 'good' : undefined}>
              {on ? tls.on : tls.off}
            </Badge>,
          ],
          [tls.server, on && server?.directory],
          [tls.issuer, issued?.issuer],
          [tls.until, when(issued?.until)],
          [tls.renews, when(issued?.renews)],
        ]}
      />
      {working && (
        <p class="notice" role="status">
          {tls.ordering}
        </p>
      )}
      {error && (
        <p class="notice error" role="status">
          {translate(error_message, error)}. {next_try && tls.nextTry(when(next_try))}
        </p>
      )}
      <div class="row wrap">
        {on && failing && (
          <ActionButton kind="primary" run={() => change('certificate.retry')}>
            {tls.retry}
          </ActionButton>
        )}
        {on && issued && (
          <ActionButton
            run={() => offer({ title: `${tls.renew}?`, text: tls.renewDoes, action: tls.renew }, 'certificate.renew')}
          >
            {tls.renew}
          </ActionButton>
        )}
        <ActionButton kind={on ? undefined : 'primary'} run={() => setUp(on ? tls.change : tls.setUp, server)}>
          {on ? tls.change : tls.setUp}
        </ActionButton>
        {on && (
          <ActionButton
            run={() =>
              offer(
                { title: `${tls.turnOff}?`, text: tls.turnOffDoes, action: tls.turnOff, danger: true },
                'certificate.off',
              )
            }
          >
            {tls.turnOff}
          </ActionButton>
        )}
      </div>
    </>
  );
}

function setUp(title: string, before?: ACMEServer) {
  const current = before?.directory || letsEncrypt;
  const known = [letsEncrypt, staging].includes(current);
  return askForm({
    title,
    action: tls.proceed,
    initial: {
      choice: known ? current : '',
      url: known ? '' : current,
      contact: before?.contact ?? '',
      roots: before?.roots ?? '',
      binding_id: '',
      binding_key: '',
    },
    fields: (field, { choice, binding_id }) => (
      <>
        <Select
          label={tls.server}
          options={[
            [letsEncrypt, 'Let’s Encrypt'],
            [staging, tls.staging],
            ['', tls.otherServer],
          ]}
          {...field('choice')}
        />
        {!choice && (
          <>
            <TextField label={tls.directory} type="url" required {...verbatim} {...field('url')} />
            <TextArea label={tls.roots} hint={tls.rootsHint} rows={2} {...verbatim} {...field('roots')} />
            <TextField label={tls.bindingId} {...verbatim} {...field('binding_id')} />
            {binding_id && <TextField label={tls.bindingKey} required {...secretInput} {...field('binding_key')} />}
          </>
        )}
        <TextField label={tls.contact} type="email" {...verbatim} {...field('contact')} />
      </>
    ),
    submit({ choice, url, contact, roots, binding_id, binding_key }) {
      const directory = choice || url.trim();
      // As on the command line, another server does not take over the profile.
      const profile = directory === current ? before?.profile : '';
      const server = { directory, contact, profile, challenges: before?.challenges, roots: choice ? '' : roots };
      return agree(server, choice || !binding_id ? {} : { binding_id, binding_key });
    },
  });
}

async function agree(server: ACMEServer, binding: Pick<ACMERequest, 'binding_id' | 'binding_key'>) {
  const { url = '' } = await changeQuietly('certificate.terms', server);
  await askForm({
    title: tls.terms,
    action: tls.agree,
    initial: {},
    fields: () => (
      <>
        <p>{tls.termsText(new URL(server.directory).host)}</p>
        {/^https?:/.test(url) && (
          <a href={url} target="_blank" rel="noopener noreferrer">
            {url}
          </a>
        )}
      </>
    ),
    submit: () => change('certificate.on', { ...server, ...binding, agree_to_terms: true }),
  });
}
