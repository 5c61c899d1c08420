// The files of a draft, with how far each has come.
import { useRef } from 'preact/hooks';
import { size } from '../core/format';
import { downloadURL } from '../core/jmap';
import { common } from '../core/words';
import { Button, Icon, IconButton, type IconName } from '../kit';
import type { Attachment } from './content';
import type { Draft } from './draft';
import { t } from './words';

export function Attachments({ draft, onRemoved }: { draft: Draft; onRemoved: () => void }) {
  // An image of the text is listed only until the server has it.
  const files = draft.content.value.files.filter(file => !file.cid || !file.blobId);
  if (!files.length) return null;
  return (
    <ul class="composer-files" aria-label={t.attachments}>
      {files.map(file => (
        <li key={file.key} class="row">
          <Icon name={file.type.startsWith('image/') ? 'image' : 'file'} />
          <a class="grow clip" href={file.blobId && downloadURL(file.blobId, file.name, file.type)} download={file.name}>{file.name}</a>
          <State draft={draft} file={file} />
          <IconButton icon="close" label={t.remove(file.name)} onClick={() => { draft.files.remove(file); onRemoved(); }} />
        </li>
      ))}
    </ul>
  );
}

function State({ draft: { files }, file }: { draft: Draft; file: Attachment }) {
  const progress = files.progress.value[file.key];
  if (file.blobId) return <span class="muted">{size(file.size)}</span>;
  if (progress !== undefined) return <progress value={progress || 0} aria-label={t.uploading(file.name)} />;
  return <><span class="field-error">{t.notUploaded}</span>{files.canUpload(file) && <Button kind="quiet" onClick={() => files.upload(file)}>{common.retry}</Button>}</>;
}

export function FilePicker({ icon, label, onFiles, ...rest }: { icon: IconName; label: string; name: string; accept?: string; onFiles: (files: File[]) => void }) {
  const input = useRef<HTMLInputElement>(null);
  function onChange() {
    onFiles([...input.current!.files!]);
    // Or the same file could not be chosen again.
    input.current!.value = '';
  }
  return <><IconButton icon={icon} label={label} onClick={() => input.current!.click()} /><input {...rest} ref={input} type="file" multiple hidden onChange={onChange} /></>;
}
