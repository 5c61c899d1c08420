// Saves all attachments of a message as one ZIP file.
import { useState } from 'preact/hooks';
import { download } from '../core/jmap';
import type { Email } from '../core/types';
import { Button, fail } from '../kit';
import { safeName, uniqueNames } from './names';
import type { NamedPart } from './Viewer';
import { t } from './words';
import { Zip } from './zip';

/** The browser reads the archive only after the user has chosen where to save it. */
const keepArchiveMs = 10 * 60_000;

export function DownloadAll({ email, files }: { email: Email; files: NamedPart[] }) {
  const [current, setCurrent] = useState(0);
  async function save() {
    const zip = new Zip();
    const modified = new Date(email.receivedAt ?? Date.now());
    for (const [i, name] of uniqueNames(files.map(file => file.name)).entries()) {
      setCurrent(i + 1);
      await zip.add(name, await download(files[i].blobId), modified);
    }
    const href = URL.createObjectURL(zip.finish());
    Object.assign(document.createElement('a'), {
      href,
      download: safeName(`${email.subject?.trim() || 'attachments'}.zip`),
    }).click();
    setTimeout(() => URL.revokeObjectURL(href), keepArchiveMs);
  }
  const start = () =>
    current ||
    save()
      .catch(fail)
      .finally(() => setCurrent(0));
  return (
    <Button kind="quiet" icon="download" aria-disabled={current > 0} onClick={start}>
      {current ? t.zipping(current, files.length) : t.downloadAll}
    </Button>
  );
}
