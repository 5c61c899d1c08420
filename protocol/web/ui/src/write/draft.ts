// One message that is being written. Each change goes into the browser's journal at once, and to the server when the typing pauses.
import { signal } from '@preact/signals';
import { JmapError } from '../core/jmap';
import { explain, toast } from '../kit';
import { emailBody, emailHeader, filesInUse, newMessageId, totalSize, type Content } from './content';
import { Files } from './files';
import { claim, type Claim } from './journal';
import { attachmentsOf, createVersion, destroyVersions, findVersions } from './versions';
import { t } from './words';

const pauseMs = 2000;
const longestUnsavedMs = 20_000;
/** Each version is a whole message on every node, so one with large files is saved less often. */
const waitMsPerByte = 0.005;

export class Draft {
  readonly content;
  readonly files: Files = new Files(this);
  /** Whether the server lacks a change. */
  readonly unsaved = signal(false);
  /** What the user has asked for and waits for. Nothing can be changed meanwhile. */
  readonly busy = signal<'sending' | 'saving' | 'discarding'>();
  /** Why the draft was not sent or closed, until the user changes it. */
  readonly problem = signal('');
  /** Why it could not be saved by itself, until it could. */
  readonly saveProblem = signal('');
  readonly since: number;
  /** Whether the user has changed anything. Until then there is nothing to save. */
  touched = false;

  private changes = 0;
  private timer = 0;
  private deadline = Infinity;
  private ended = false;
  private lastTask: Promise<unknown> = Promise.resolve();

  /** `emailId` is the latest version on the server. */
  constructor(content: Content, private claimed: Claim, public emailId?: string) {
    this.content = signal(content);
    this.since = claimed.left?.since ?? Date.now();
    if (claimed.left?.unsaved) this.change(claimed.left.unsaved);
    else this.note();
  }

  /** A change by the user. */
  change(change: Partial<Content>) {
    if (this.ended) return;
    this.touched = this.unsaved.value = true;
    this.problem.value = '';
    this.changes++;
    this.amend(change);
    const slower = this.emailId ? totalSize(this.content.peek().files) * waitMsPerByte : 0;
    this.deadline = Math.min(this.deadline, Date.now() + longestUnsavedMs + slower);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.autosave(), Math.min(pauseMs + slower, this.deadline - Date.now()));
  }

  /** A change that is no reason to save. */
  amend(change: Partial<Content>) {
    this.content.value = { ...this.content.peek(), ...change };
    this.note();
  }

  private note() {
    if (this.ended || !(this.touched || this.emailId)) return;
    const content = this.content.peek();
    this.claimed.write({ messageId: content.messageId, emailId: this.emailId, since: this.since, unsaved: this.complete ? undefined : content });
  }

  /** The files that belong to the message and that the server does not have. */
  get missingFiles() {
    return filesInUse(this.content.peek()).filter(file => !file.blobId);
  }

  /** Whether nothing would be lost with the browser. */
  get complete() {
    return !this.touched || (!this.unsaved.peek() && !this.missingFiles.length);
  }

  async autosave() {
    try {
      await this.save();
    } catch (error) {
      this.saveProblem.value = t.notSaved(explain(error));
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.autosave(), longestUnsavedMs);
    }
  }

  save = () => this.inTurn(async () => this.unsaved.peek() && this.write());

  /** Runs a task when those before it have ended, so that no save overtakes another, or brings back a draft that was sent or discarded. */
  inTurn(task: () => Promise<unknown>): Promise<unknown> {
    const result = this.lastTask.then(() => (this.ended ? undefined : task()));
    this.lastTask = result.catch(() => {});
    return result;
  }

  /** Saves a version. Only for tasks whose turn it is. A version for a scheduled send is dated `sendAt`. */
  async write(sendAt?: Date) {
    const versions = await findVersions(this.content.peek().messageId);
    // Another device has replaced our version. What was written there is kept, and this becomes a draft of its own.
    if (this.emailId && versions.length && !versions.includes(this.emailId)) {
      await this.renew();
      toast(t.forked);
    }
    try {
      await this.writeVersion(sendAt);
    } catch (error) {
      if (!(error instanceof JmapError && error.type === 'blobNotFound')) throw error;
      const gone = (error.problem as { notFound?: string[] }).notFound ?? [];
      this.files.recover(gone, await attachmentsOf(versions));
      await this.files.uploaded;
      await this.writeVersion(sendAt);
    }
  }

  private async writeVersion(sendAt?: Date) {
    this.deadline = Infinity;
    const [content, changes] = [this.content.peek(), this.changes];
    const files = filesInUse(content).filter(file => file.blobId);
    const receivedAt = sendAt?.toISOString().replace(/\.\d+/, '');
    const { id, former } = await createVersion(content.messageId, { ...emailHeader(content, sendAt), ...emailBody(content, files), receivedAt });
    if (files.length) this.files.moveTo(files, await attachmentsOf([id]));
    const replaced = this.emailId === id ? undefined : this.emailId;
    this.emailId = id;
    this.note();
    await destroyVersions(former, replaced);
    this.unsaved.value = changes !== this.changes;
    this.saveProblem.value = '';
    this.note();
  }

  /** Gives the draft a new Message-ID. */
  async renew() {
    const messageId = newMessageId(this.content.peek().from);
    const claimed = (await claim(messageId))!;
    this.claimed.release(true);
    this.claimed = claimed;
    this.change({ messageId });
  }

  end() {
    this.ended = true;
    clearTimeout(this.timer);
    this.files.close();
    this.claimed.release(true);
  }
}
