// News from the server (RFC 8620 §7.3).
import { checkVersion } from './build';
import { backOff } from './http';
import { accountId, loadSession } from './jmap';

const pingSeconds = 30;
const listeners = new Set<{ type: string; changed: () => void }>();

/** Calls `changed` whenever objects of a type may have changed, which includes every new connection. Returns what ends that. */
export function onChange(type: string, changed: () => void): () => void {
  const listener = { type, changed };
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Listens for as long as the page lives. EventSource would give up at the first 503, and not notice a node that has gone silent. */
export async function listen() {
  for (let failures = 0; ; failures++) {
    await connection(() => (failures = 0));
    await backOff(failures);
    // The login may have ended, or the node may have been upgraded.
    await Promise.allSettled([loadSession(), checkVersion()]);
  }
}

function connection(opened: () => void) {
  return new Promise<void>(ended => {
    const source = new EventSource(`/jmap/events?types=*&closeafter=no&ping=${pingSeconds}`);
    let timer = 0;
    const end = () => {
      clearTimeout(timer);
      source.close();
      ended();
    };
    const alive = () => {
      clearTimeout(timer);
      timer = setTimeout(end, 1500 * pingSeconds);
    };
    alive();
    source.onerror = end;
    source.onopen = () => {
      opened();
      for (const listener of listeners) listener.changed();
    };
    source.addEventListener('ping', alive);
    source.addEventListener('state', event => {
      alive();
      const { [accountId()]: own, ...shared } = JSON.parse(event.data).changed;
      // New mail in a shared account updates lists and counters, but is not a delivery to the user.
      const types = Object.assign({}, ...Object.values(shared));
      delete types.EmailDelivery;
      Object.assign(types, own);
      for (const listener of listeners) if (listener.type in types) listener.changed();
    });
  });
}
