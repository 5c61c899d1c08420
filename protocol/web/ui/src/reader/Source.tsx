// A message as it came.
import { downloadURL, get, JmapError, successful } from '../core/jmap';
import { request } from '../core/http';
import type { Email, EmailSummary } from '../core/types';
import { ask, Dialog, Icon, Pending, useLoad } from '../kit';
import { t } from './words';

const shownBytes = 200_000;

export const showSource = (email: EmailSummary) => ask(close => <Dialog title={t.source} wide onClose={close}><Source summary={email} /></Dialog>);

async function loadSource({ id, subject }: EmailSummary) {
  const [email] = await get<Email>('Email', { ids: [id], properties: ['blobId', 'size'] });
  const url = email && downloadURL(email.blobId, `${[...(subject || 'message')].slice(0, 60).join('')}.eml`, 'message/rfc822');
  const response = url && (await request(url, { headers: { Range: `bytes=0-${shownBytes - 1}` } }));
  if (!response || response.status === 404) throw new JmapError({ type: 'notFound' });
  await successful(response);
  return { url, text: await (await response.blob()).slice(0, shownBytes).text(), truncated: email.size > shownBytes };
}

function Source({ summary }: { summary: EmailSummary }) {
  const source = useLoad(() => loadSource(summary));
  if (!source.value) return <Pending of={source} />;
  return (
    <>
      <pre class="notice message-source" tabIndex={0}>{source.value.text}</pre>
      {source.value.truncated && <p class="muted">{t.truncated}</p>}
      <a class="button" href={source.value.url} download><Icon name="download" />{t.download}</a>
    </>
  );
}
