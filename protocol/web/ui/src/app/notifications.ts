// Turns notifications on and off in this browser, and keeps their subscription alive while the page is open.
import { effect, signal } from '@preact/signals';
import { locale } from '../core/format';
import { loginNeeded } from '../core/http';
import { accountId, call, session } from '../core/jmap';
import { language } from '../core/preferences';
import { go } from '../core/router';
import { common } from '../core/words';
import { type Device, loadDevice, saveDevice, updateDevice } from './device';
import { forgetDevice } from './forget';
import { checkInbox } from './inbox';
import { keepSubscribed, Unreachable } from './subscription';
import { t } from './words';
import type { WorkerMessage } from './worker';

export const supported = 'serviceWorker' in navigator && 'PushManager' in window && 'Notification' in window;

/** "failed" means that the user wants notifications, but the subscription could not be created or renewed. */
export const status = signal<'off' | 'waiting' | 'on' | 'failed'>('off');

const checkEveryMs = 12 * 3600_000;

/** The fields that may have changed since notifications were turned on. */
const currentFields = () => ({
  serverKey: session.peek()?.capabilities['urn:ietf:params:jmap:webpush-vapid'].applicationServerKey as string,
  labels: { newMail: t.newMail, logIn: t.logInToRead, noSubject: common.noSubject, enabled: t.enabled },
  locale: locale.value,
});

/** Runs work that changes the subscription in one tab at a time. */
const exclusively = (work: () => Promise<void>) => navigator.locks.request('notifications', work);

/** Installs the service worker if necessary. `serviceWorker.ready` would keep returning one that was unregistered. */
async function activeRegistration() {
  const registration = await navigator.serviceWorker.register('/worker.js');
  while (!registration.active) {
    const worker = registration.installing ?? registration.waiting;
    if (!worker) throw new Error('the service worker could not be installed');
    await new Promise(changed => worker.addEventListener('statechange', changed, { once: true }));
  }
  return registration;
}

async function subscribe(device: Device) {
  const { pushManager } = await activeRegistration();
  if (status.peek() !== 'on') status.value = 'waiting';
  const outcome = await keepSubscribed(call, pushManager, device);
  if (outcome === 'revoked') return forget();
  // After "waiting", the service worker's message sets the status. It may have come already.
  if (outcome === 'on') status.value = 'on';
}

async function forget() {
  status.value = 'off';
  await forgetDevice();
}

/** Call it directly from a click: Safari asks for the permission only then. */
export async function turnOn() {
  if ((await Notification.requestPermission()) !== 'granted') throw new Error(t.blocked);
  await exclusively(async () => {
    try {
      await activeRegistration();
      const device = { accountId: accountId(), ...currentFields(), known: (await checkInbox(call)).known };
      await saveDevice(device);
      await subscribe(device);
    } catch (error) {
      await forget();
      throw new Error(error instanceof Unreachable ? t.serverCannot : t.browserCannot((error as Error).message));
    }
  });
}

export const turnOff = () =>
  exclusively(async () => {
    const { list } = await call<{ list: { id: string }[] }>('PushSubscription/get');
    await call('PushSubscription/set', { destroy: list.map(({ id }) => id) });
    await forget();
  });

/** Renews the subscription, or creates it again after a new login. */
async function resume() {
  const registration = await navigator.serviceWorker.getRegistration();
  if (!registration) return;
  await updateDevice(currentFields());
  const device = await loadDevice();
  // Notifications of the previous user must not reach the next one.
  if (device?.accountId !== accountId() || Notification.permission !== 'granted') return forget();
  registration.update().catch(() => {}); // browsers also check for a new version by themselves
  await subscribe(device).catch(() => {
    status.value = 'failed';
  });
}

const resumeQuietly = () => void (session.peek() && exclusively(resume).catch(console.warn));

function onWorkerMessage({ data }: MessageEvent<WorkerMessage>) {
  if (data.verified) status.value = 'on';
  if (data.day) go('calendar', 'day', data.day);
  if (data.open !== undefined) go('mail', 'inbox', ...(data.open ? [data.open] : []));
}

export function startNotifications() {
  if (!supported) return;
  navigator.serviceWorker.onmessage = onWorkerMessage;
  setInterval(resumeQuietly, checkEveryMs);
  let last = '';
  effect(() => {
    // The session is loaded again after every reconnection, which is no reason to ask the server.
    const state = session.value && !loginNeeded.value ? language.value : '';
    if (state && state !== last) resumeQuietly();
    last = state;
  });
}
