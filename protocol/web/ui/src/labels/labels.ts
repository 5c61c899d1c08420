// The user's labels. The second script keeps them up to date (store.ts).
import { signal } from '@preact/signals';

/** A name and a colour for an IMAP keyword. */
export interface Label {
  /** In lower case, as JMAP reports keywords. */
  keyword: string;
  name: string;
  /** One of `colors` in keywords.ts. */
  color: string;
  /** Missing if the label has no record on the server, because only a mail client has used its keyword. */
  id?: string;
}

/** Sorted by name. No two labels have the same name. */
export const labels = signal<Label[]>([]);

/** False until the first attempt to load the labels has ended. */
export const labelsLoaded = signal(false);
