// What this browser keeps while notifications are on. The page and the service worker share it, and may be of two
// versions, so fields can only be added. It holds no mail, and logging out deletes it.

export interface Device {
  accountId: string;
  /** The server's public key for push services (RFC 9749). */
  serverKey: string;
  /** In the user's language. The service worker has no catalogue. */
  labels: { newMail: string; logIn: string; noSubject: string; enabled: string };
  /** For the times in reminders. */
  locale?: string;
  /** The JMAP subscription that was created last, and the login session that owns it. */
  registered?: { clientId: string; session: string };
  /** The newest messages of the inbox at the last check. */
  known: Known;
}

export interface Known {
  ids: string[];
  /** A message that was received before this time was in the inbox already, below those with the ids. */
  floor: string;
}

export const databaseName = 'notifications';
const key = 'device';

function result<T>(request: IDBRequest<T>) {
  return new Promise<T>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

async function withStore<T>(use: (store: IDBObjectStore) => Promise<T>): Promise<T> {
  const opening = indexedDB.open(databaseName);
  opening.onupgradeneeded = () => opening.result.createObjectStore(key);
  const database = await result(opening);
  try {
    return await use(database.transaction(key, 'readwrite').objectStore(key));
  } finally {
    database.close();
  }
}

export const loadDevice = () => withStore<Device | undefined>(store => result(store.get(key)));

export const saveDevice = (device: Device) => withStore(store => result(store.put(device, key)));

/** Changes some fields in one transaction. It does nothing if notifications have been turned off. */
export const updateDevice = (fields: Partial<Device>) =>
  withStore(async store => {
    const device = await result(store.get(key));
    if (device) await result(store.put({ ...device, ...fields }, key));
  });
