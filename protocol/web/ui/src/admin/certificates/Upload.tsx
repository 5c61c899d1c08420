// The administrator's own certificate.
import { signal } from '@preact/signals';
import type { UploadedCertificate } from '../api.gen';
import { ActionButton, type ApiError, askForm, Checkbox, change, Facts, FileField, offer, when } from '../kit';
import { encoded } from '../lists/files';
import { tls } from './words';

export const Upload = ({ uploaded }: { uploaded?: UploadedCertificate | null }) => (
  <>
    {uploaded && (
      <Facts
        of={[
          [tls.names, uploaded.names?.join(', ')],
          [tls.issuer, uploaded.issuer],
          [tls.until, when(uploaded.until)],
        ]}
      />
    )}
    {uploaded?.from && (
      <p class="notice" role="status">
        {tls.pending(when(uploaded.from))}
      </p>
    )}
    <div class="row wrap">
      <ActionButton run={upload}>{tls.upload}</ActionButton>
      {uploaded && <ActionButton run={remove}>{tls.remove}</ActionButton>}
    </div>
  </>
);

function upload() {
  // Forcing is offered only after the server has said what is doubtful.
  const doubtful = signal(false);
  return askForm({
    title: tls.upload,
    action: tls.uploadAction,
    initial: { certificates: [] as File[], key: [] as File[], force: false },
    fields: field => (
      <>
        <FileField
          label={tls.certificateFiles}
          hint={tls.certificateHint}
          multiple
          required
          {...field('certificates')}
        />
        <FileField label={tls.keyFile} hint={tls.keyHint} {...field('key')} />
        {doubtful.value && <Checkbox label={tls.force} hint={tls.forceHint} {...field('force')} />}
      </>
    ),
    async submit({ certificates, key, force }) {
      const files = await Promise.all([...certificates, ...key].map(encoded));
      await change('certificate.upload', { files, force }).catch((error: Partial<ApiError>) => {
        if (error.codes?.includes('certificate.check-failed')) doubtful.value = true;
        throw error;
      });
    },
  });
}

const remove = () =>
  offer(
    { title: `${tls.remove}?`, text: tls.removeDoes, action: tls.remove, danger: true },
    'certificate.remove-upload',
  );
