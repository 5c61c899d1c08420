// What outlasts a reload or a crash of the browser: which drafts were open, and whatever of them the server did not have yet.
import { accountId } from '../core/jmap';
import type { Content } from './content';

/** A page of the next version reads these too: add fields, and change none. */
export interface Entry {
  messageId: string;
  emailId?: string;
  /** When the draft was opened. */
  since: number;
  /** Left out as soon as the server has it all, so that no mail stays behind on a computer that others use. */
  unsaved?: Content;
}

const prefix = () => `draft/${accountId()}/`;
const lockPatienceMs = 1000;

/** Storage may be full or switched off. Then the server's copy, and the warning before the page is left, are all there is. */
function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage);
  } catch {
    return undefined;
  }
}

export function journalEntries(): Entry[] {
  const keys = withStorage(Object.keys)?.filter(key => key.startsWith(prefix())) ?? [];
  return keys.flatMap(key => withStorage<Entry>(storage => JSON.parse(storage[key])) ?? []);
}

/** The right to write one draft, which a single tab has at a time and loses when it dies. */
export interface Claim {
  /** What a tab that is gone has left. */
  left?: Entry;
  write: (entry: Entry) => void;
  /** Ends the claim, and with `forget` the entry too. */
  release: (forget: boolean) => void;
}

/** Gives nothing if another tab has the draft open. It waits a moment, since the page before a reload may still hold the lock. */
export function claim(messageId: string): Promise<Claim | undefined> {
  const key = prefix() + messageId;
  const remove = () => withStorage(storage => storage.removeItem(key));
  const held = (unlock: () => void): Claim => ({
    left: withStorage(storage => JSON.parse(storage[key])),
    write(entry) {
      // If the new entry does not fit, an old one must not come back in place of what the server has by then.
      remove();
      withStorage(storage => storage.setItem(key, JSON.stringify(entry)));
    },
    release(forget) {
      if (forget) remove();
      unlock();
    },
  });
  const lock = (options: LockOptions) => new Promise<Claim | undefined>(resolve => {
    navigator.locks.request(key, options, granted => (granted ? new Promise<void>(unlock => resolve(held(unlock))) : resolve(undefined)))
      .catch(error => resolve(error.name === 'SecurityError' ? held(() => {}) : undefined));
  });
  return lock({ ifAvailable: true }).then(got => got ?? lock({ signal: AbortSignal.timeout(lockPatienceMs) }));
}
