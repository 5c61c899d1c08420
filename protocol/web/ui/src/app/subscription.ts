// Keeps a JMAP push subscription (RFC 8620 §7.2) for the browser's push endpoint. The page and the service worker
// both use it, each with its own way to call the server.
import { type Device, updateDevice } from './device';

export type Call = <T>(method: string, args?: object) => Promise<T>;

interface Subscription {
  id: string;
  deviceClientId: string;
  verificationCode: string | null;
  expires: string;
  types: string[] | null;
}

const types = ['InboxDelivery', 'CalendarAlert'];

/** A subscription lasts 30 days. It is renewed when fewer than these remain. */
const renewalMs = 23 * 24 * 3600_000;

/** "waiting" is for the verification, which the service worker gets. "revoked": the user removed the subscription. */
export type Outcome = 'on' | 'waiting' | 'revoked';

/** The push service did not accept the server's first message. */
export class Unreachable extends Error {}

/** Extends the subscriptions of this session that are due, and returns all of them. */
export async function renew(call: Call) {
  const { list } = await call<{ list: Subscription[] }>('PushSubscription/get');
  // A subscription that an earlier version created lacks the reminders.
  const due = (s: Subscription) => Date.parse(s.expires) - Date.now() < renewalMs || s.types?.length === 1;
  for (const { id } of list.filter(due)) {
    await call('PushSubscription/set', { update: { [id]: { expires: null, types } } });
  }
  return list;
}

/** Creates or renews the subscription. It can be repeated at any time. */
export async function keepSubscribed(call: Call, manager: PushManager, device: Device): Promise<Outcome> {
  const { endpoint, keys } = (await browserSubscription(manager, device.serverKey)).toJSON();
  const clientId = await clientIdOf(endpoint ?? '');
  const list = await renew(call);
  if (list.some(s => s.deviceClientId === clientId && s.verificationCode)) return 'on';
  // A subscription ends with its session. One that is gone while the session lasts was removed under Security.
  const { thisSession: session } = await call<{ thisSession: string }>('Security/get');
  if (!list.length && device.registered?.clientId === clientId && device.registered.session === session) {
    return 'revoked';
  }
  await updateDevice({ registered: undefined });
  const { created } = await call<{ created?: { new?: object } }>('PushSubscription/set', {
    destroy: list.map(s => s.id),
    create: { new: { deviceClientId: clientId, url: endpoint, keys, types } },
  });
  if (!created?.new) throw new Unreachable();
  await updateDevice({ registered: { clientId, session } });
  return 'waiting';
}

async function browserSubscription(manager: PushManager, serverKey: string) {
  const key = Uint8Array.from(atob(serverKey.replaceAll('-', '+').replaceAll('_', '/')), c => c.charCodeAt(0));
  const existing = await manager.getSubscription();
  if (existing && String(new Uint8Array(existing.options.applicationServerKey ?? new ArrayBuffer(0))) === String(key)) {
    return existing;
  }
  await existing?.unsubscribe(); // the cluster has another key since it was restored
  return manager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

/** The server never returns a subscription's URL, so the client id stands for it. */
async function clientIdOf(endpoint: string) {
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(endpoint));
  return `webmail-${new DataView(digest).getBigUint64(0).toString(16)}`;
}
