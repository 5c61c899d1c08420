// Which conversations of a list are ticked.
import { signal } from '@preact/signals';
import { chunkSize, fetchRows, type Conversation, type Row, type Slice } from './rows';
import type { View } from './view';

/** What an action is done to: some conversations, or all of a view but those. */
export interface Target {
  view: View;
  conversations: Conversation[];
  allBut?: boolean;
}

/** The part of a listing that a selection reads. */
interface List {
  readonly view: View;
  readonly total: number;
  readonly slice: { readonly value: Slice | undefined };
  rowAt(index: number): Row | undefined;
}

export class Selection {
  private readonly state = signal({ allBut: false, named: new Map<string, Conversation>() });
  private anchor = 0;

  constructor(private readonly list: List) {}

  get size(): number {
    const { allBut, named } = this.state.value;
    return allBut ? Math.max(0, this.list.total - named.size) : named.size;
  }

  get target(): Target {
    return { view: this.list.view, conversations: [...this.state.value.named.values()], allBut: this.state.value.allBut };
  }

  has(threadId: string) {
    return this.state.value.allBut !== this.state.value.named.has(threadId);
  }

  clear() {
    this.state.value = { allBut: false, named: new Map() };
  }

  all() {
    const rows = this.list.slice.value?.rows ?? [];
    this.state.value = { allBut: rows.length < this.list.total, named: new Map() };
    this.tick(rows, true);
  }

  toggle(index: number) {
    const row = this.list.rowAt(index);
    if (row) this.tick([row], !this.has(row.threadId));
    this.anchor = index;
  }

  /** Ticks all from the row that was toggled last. */
  async extend(index: number) {
    const end = Math.max(this.anchor, index) + 1;
    for (let at = Math.min(this.anchor, index); at < end; ) {
      const held = this.list.rowAt(at);
      const count = held ? 1 : Math.min(end - at, chunkSize());
      this.tick(held ? [held] : (await fetchRows(this.list.view, at, count)).rows, true);
      at += count;
    }
  }

  /** Takes over what has changed in the ticked conversations, and forgets those that are known to have gone. */
  follow({ rows, total }: Slice) {
    const { allBut, named: before } = this.state.value;
    const named = new Map(rows.length < total ? before : []);
    for (const row of rows) if (before.has(row.threadId)) named.set(row.threadId, row);
    this.state.value = { allBut, named };
  }

  private tick(conversations: Conversation[], on: boolean) {
    const { allBut, named } = this.state.value;
    for (const conversation of conversations) {
      if (on === allBut) named.delete(conversation.threadId);
      else named.set(conversation.threadId, conversation);
    }
    this.state.value = { allBut, named };
  }
}
