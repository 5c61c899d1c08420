// A list of any length, of which the page holds only what is on the screen and a margin around that.
import { computed, signal } from '@preact/signals';
import { keepInPlace } from './order';
import { fetchRows, type Conversation, type Row, type Slice } from './rows';
import { Selection } from './selection';
import { openThreadId, view, type View } from './view';

const marginRows = 40;

export class Listing {
  /** Always from one query, so that no row is missing or doubled however the folder changes. */
  readonly slice = signal<Slice>();
  readonly error = signal<unknown>();
  readonly selection = new Selection(this);
  /** The row that the keys act on, and whether it is yet to get the focus. */
  readonly cursor = signal({ index: 0, wantsFocus: false });

  private first = 0;
  private last = 0;
  private covered = { from: 0, to: 0 };
  private stale = true;
  private loading = false;
  private editsBegun = 0;
  private editsEnded = 0;

  constructor(readonly view: View) {}

  get total() {
    return this.slice.value?.total ?? 0;
  }

  rowAt(index: number): Row | undefined {
    return this.slice.value?.rows[index - this.slice.value.position];
  }

  /** -1 if the thread is not among the rows that are held. */
  indexOf(threadId?: string): number {
    const at = this.slice.value?.rows.findIndex(row => row.threadId === threadId) ?? -1;
    return at < 0 ? at : at + this.slice.value!.position;
  }

  moveCursor(index: number, wantsFocus = true) {
    this.cursor.value = { index: Math.max(0, Math.min(this.total - 1, index)), wantsFocus: wantsFocus && this.total > 0 };
  }

  /** Says which rows are on the screen. */
  show(first: number, last: number) {
    this.first = first;
    this.last = last;
    this.load();
  }

  refresh = () => {
    this.stale = true;
    this.error.value = undefined;
    this.load();
  };

  /** Shows at once what `work` is going to do to the rows, and afterwards what it did. */
  async edit(expected: (rows: Row[]) => Row[], work: Promise<unknown>) {
    const slice = this.slice.value;
    if (slice) {
      const rows = expected(slice.rows);
      this.replace({ ...slice, rows, total: slice.total - slice.rows.length + rows.length });
    }
    this.editsBegun++;
    await work;
    this.editsEnded++;
    this.refresh();
  }

  private needsRows(): boolean {
    if (this.view.problem || this.error.value || this.editsBegun > this.editsEnded) return false;
    return this.stale || this.covered.from > Math.max(0, this.first - marginRows / 2) || this.covered.to < Math.min(this.total, this.last + marginRows / 2);
  }

  // One request at a time: whoever scrolls quickly gets the place where they stop, not all that they passed.
  private async load() {
    if (this.loading) return;
    this.loading = true;
    while (this.needsRows()) {
      const edits = this.editsBegun;
      const { from, to } = (this.covered = { from: Math.max(0, this.first - marginRows), to: this.last + marginRows });
      this.stale = false;
      try {
        const slice = await fetchRows(this.view, from, to - from);
        if (this.view.order === 'unread') slice.rows = this.withOpenRowInPlace(slice);
        if (edits === this.editsBegun) this.replace(slice);
      } catch (error) {
        this.error.value = error;
      }
    }
    this.loading = false;
  }

  private withOpenRowInPlace({ position, rows, total }: Slice): Row[] {
    const kept = keepInPlace(this.slice.value?.rows ?? [], rows, openThreadId.value);
    // If the slice reaches the end of the list and lacks the conversation, it has left the list.
    return position + kept.length > total ? rows : kept;
  }

  // The cursor stays with its conversation, or a key would hit a message that has just come.
  private replace(slice: Slice) {
    const { index, wantsFocus } = this.cursor.value;
    const threadId = this.rowAt(index)?.threadId;
    this.slice.value = slice;
    const now = this.indexOf(threadId);
    this.moveCursor(now < 0 ? index : now, wantsFocus);
    this.selection.follow(slice);
  }
}

export const listing = computed(() => view.value && new Listing(view.value));

/** What the reader has loaded last, and how to print it. */
export const inReader = signal<Conversation & { print: () => void }>();

/** The conversation that is being read, once it has come. */
export const opened = computed(() => (inReader.value?.threadId === openThreadId.value ? inReader.value : undefined));
