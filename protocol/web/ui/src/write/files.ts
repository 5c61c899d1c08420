// The attachments of one draft, and their way to the server.
import { signal } from '@preact/signals';
import { size } from '../core/format';
import { accountId, download, limit, session, upload } from '../core/jmap';
import type { BodyPart } from '../core/types';
import { announce, explain, toast } from '../kit';
import { nameFor } from './begin';
import { imageTypes } from './clean';
import { filesInUse, totalSize, type Attachment, type Content } from './content';
import { t } from './words';

export const maxFiles = 200;

export function maxBytes(): number {
  const mail = session.peek()!.accounts[accountId()].accountCapabilities['urn:ietf:params:jmap:mail'];
  return Math.min(limit('maxSizeUpload'), mail.maxSizeAttachmentsPerEmail as number);
}

/** The part of a draft that its attachments use. */
interface Owner {
  readonly content: { peek(): Content };
  readonly touched: boolean;
  change(change: Partial<Content>): void;
  amend(change: Partial<Content>): void;
}

export class Files {
  /** From 0 to 1, by the key of each file that is on its way. */
  readonly progress = signal<Record<string, number | undefined>>({});
  /** Ends when all uploads have. They go one by one, which leaves room for saving the text. */
  uploaded = Promise.resolve();
  private readonly bytes = new Map<string, Blob>();
  private readonly uploads = new Map<string, AbortController>();
  private readonly urls = new Map<string, Promise<string>>();

  constructor(private readonly draft: Owner) {}

  private get list() {
    return this.draft.content.peek().files;
  }

  /** Takes a file, or tells the user why not. */
  add(blob: Blob & { name?: string }, inText = false): Attachment | undefined {
    const [key, type] = [crypto.randomUUID(), blob.type || 'application/octet-stream'];
    const file = { key, type, name: blob.name?.normalize() || nameFor(type), size: blob.size, cid: inText ? `${key}@image` : undefined };
    if (this.list.length >= maxFiles) return void toast(t.tooManyFiles(maxFiles), { error: true });
    if (totalSize([file, ...filesInUse(this.draft.content.peek())]) > maxBytes()) return void toast(t.tooLarge(file.name, size(maxBytes())), { error: true });
    this.bytes.set(key, blob);
    this.draft.amend({ files: [...this.list, file] });
    // The logo of a signature is no reason to save a draft; any other image changes the text as well.
    if (!inText) this.draft.change({});
    this.upload(file);
    return file;
  }

  remove({ key }: Attachment) {
    this.uploads.get(key)?.abort();
    this.bytes.delete(key);
    this.draft.change({ files: this.list.filter(file => file.key !== key) });
  }

  canUpload = ({ key }: Attachment) => this.bytes.has(key);

  upload({ key, name }: Attachment) {
    const controller = new AbortController();
    const report = (fraction?: number) => (this.progress.value = { ...this.progress.peek(), [key]: fraction });
    this.uploads.set(key, controller);
    report(0);
    this.uploaded = this.uploaded.then(async () => {
      try {
        this.update(key, { blobId: (await upload(this.bytes.get(key)!, report, controller.signal)).blobId });
        if (this.draft.touched) this.draft.change({});
        announce(t.attached(name));
      } catch (error) {
        if (!controller.signal.aborted) toast(`${name}: ${error instanceof DOMException ? t.unreadable : explain(error)}`, { error: true });
      }
      report(undefined);
    });
  }

  private update(key: string, change: Partial<Attachment>) {
    this.draft.amend({ files: this.list.map(file => (file.key === key ? { ...file, ...change } : file)) });
  }

  /** Has saved files refer to the parts of the new version, as uploads expire and the former version's parts go with it. */
  moveTo(saved: Attachment[], parts: BodyPart[]) {
    const attached = parts.filter(part => !part.cid);
    for (const { key, cid } of saved) {
      const part = cid ? parts.find(other => other.cid === cid) : attached.shift();
      if (part) this.update(key, { blobId: part.blobId, size: part.size });
    }
  }

  /** Replaces blobs that are gone: by the file itself if it is still here, else by its like among the parts that another device has saved. */
  recover(gone: string[], parts: BodyPart[]) {
    for (const file of this.list.filter(({ blobId }) => gone.includes(blobId!))) {
      const alike = (part: BodyPart) => (file.cid ? part.cid === file.cid : (part.name || nameFor(part.type)) === file.name && part.size === file.size);
      const at = this.canUpload(file) ? -1 : parts.findIndex(alike);
      this.update(file.key, { blobId: at < 0 ? undefined : parts.splice(at, 1)[0].blobId });
      if (this.canUpload(file)) this.upload(file);
    }
  }

  /** An address under which the editor can show an image of the text. */
  imageURL(cid: string): Promise<string> | undefined {
    const file = this.list.find(other => other.cid === cid);
    if (file && !this.urls.has(cid)) this.urls.set(cid, this.loadImage(file));
    return this.urls.get(cid);
  }

  private async loadImage({ key, blobId, type }: Attachment): Promise<string> {
    const blob = this.bytes.get(key) ?? (await download(blobId!));
    this.bytes.set(key, blob);
    // Opened in a tab, a blob has the page's origin. So its type is never one that can have scripts.
    return URL.createObjectURL(blob.slice(0, blob.size, imageTypes.includes(type) ? type : 'image/png'));
  }

  close() {
    for (const controller of this.uploads.values()) controller.abort();
    for (const url of this.urls.values()) url.then(URL.revokeObjectURL, () => {});
  }
}
