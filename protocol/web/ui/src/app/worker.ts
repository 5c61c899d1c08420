// The service worker. It only shows notifications. It has no fetch handler and no cache, so it cannot keep mail or
// serve a page of an old version (ADR 0148).
import { type Device, loadDevice, updateDevice } from './device';
import { type Arrival, checkInbox } from './inbox';
import { type Call, keepSubscribed, renew } from './subscription';

// The project is checked with the types of a page, which lack those of a service worker.
interface WorkerEvent {
  waitUntil(work: Promise<unknown>): void;
  data?: { json(): PushMessage } | null;
  notification: Notification;
}
interface Client {
  url: string;
  focus(): Promise<unknown>;
  postMessage(message: WorkerMessage): void;
}
declare const self: {
  registration: ServiceWorkerRegistration;
  clients: { matchAll(options: object): Promise<Client[]>; openWindow(url: string): Promise<unknown> };
  skipWaiting(): Promise<void>;
  addEventListener(type: string, listener: (event: WorkerEvent) => void): void;
};

interface PushMessage {
  '@type': string;
  pushSubscriptionId?: string;
  verificationCode?: string;
  uid?: string;
  'quorumail:title'?: string;
  'quorumail:utcStart'?: string;
}

/** What the service worker tells open pages. */
export interface WorkerMessage {
  verified?: boolean;
  /** The id of a thread in the inbox, or "" for the inbox itself. */
  open?: string;
  /** A day to show in the calendar, such as "2027-02-06". */
  day?: string;
}

const maxShown = 5;
const attempts = 4;
const requestMs = 6000;

class LoggedOut extends Error {}

/** Returns a way to call the server that outlasts the failure of a node. */
function caller({ accountId }: Device): Call {
  const using = [
    'urn:ietf:params:jmap:core',
    'urn:ietf:params:jmap:mail',
    'https://github.com/quorumail/quorumail/jmap',
  ];
  return async (method, args) => {
    for (let attempt = 1; ; attempt++) {
      const response = await fetch('/jmap/api', {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ using, methodCalls: [[method, { accountId, ...args }, '0']] }),
        signal: AbortSignal.timeout(requestMs),
      }).catch(() => undefined);
      const [name, result] = response?.ok ? (await response.json()).methodResponses[0] : [];
      if (name === method) return result;
      if (response?.status === 401 || result?.type === 'accountNotFound') throw new LoggedOut();
      if (attempt === attempts) throw new Error(`${method} failed`);
      await new Promise(done => setTimeout(done, 1000 * attempt));
    }
  };
}

/** Returns one short line without control characters, and without those that change the direction of text. */
function plain(text: string | null | undefined, maxLength: number) {
  const line = (text ?? '').replace(/[\p{Bidi_Control}\u200b\u2060\ufeff]/gu, '').replace(/[\p{Cc}\s]+/gu, ' ');
  const characters = [...line.trim().slice(0, 4 * maxLength)];
  return characters.length > maxLength ? `${characters.slice(0, maxLength).join('')}…` : characters.join('');
}

const show = (title: string, options: NotificationOptions) =>
  self.registration.showNotification(title, { icon: '/icons/192.png', badge: '/icons/badge.png', ...options });

function showMail({ id, threadId, from, subject }: Arrival, { labels }: Device) {
  const sender = plain(from?.[0]?.name, 60) || plain(from?.[0]?.email, 60) || labels.newMail;
  return show(sender, { body: plain(subject, 150) || labels.noSubject, tag: id, data: { threadId } });
}

/** An open page shows the same reminder with the same tag (calendar/reminders.ts), so the user sees only one. */
function showReminder(alert: PushMessage, { labels, locale }: Device) {
  const utcStart = alert['quorumail:utcStart'] ?? '';
  const start = new Date(utcStart);
  return show(plain(alert['quorumail:title'], 100) || labels.noSubject, {
    body: start.toLocaleString(locale, { dateStyle: 'medium', timeStyle: 'short' }),
    tag: `${alert.uid}/${utcStart}`,
    data: { day: new Date(+start - start.getTimezoneOffset() * 60_000).toISOString().slice(0, 10) },
  });
}

async function announceMail(device: Device) {
  const { arrived, unread, unreadCount, known } = await checkInbox(caller(device), device.known);
  for (const shown of await self.registration.getNotifications()) {
    if (!shown.data?.day && !unread.some(email => email.id === shown.tag)) shown.close();
  }
  for (const email of arrived.slice(-maxShown)) await showMail(email, device);
  if (!arrived.length) await satisfySafari(device);
  await updateDevice({ known });
  await navigator.setAppBadge?.(unreadCount).catch(() => {});
}

/**
 * The message may have been read before the push message came. Other browsers tolerate a rare push message without a
 * notification, but Safari ends the subscription after three.
 */
async function satisfySafari({ labels }: Device) {
  if (!/AppleWebKit/.test(navigator.userAgent) || /Chrome\//.test(navigator.userAgent)) return;
  await show(labels.newMail, { tag: 'nothing', silent: true });
  for (const shown of await self.registration.getNotifications({ tag: 'nothing' })) shown.close();
}

async function verify(device: Device, { pushSubscriptionId = '', verificationCode }: PushMessage) {
  const { updated } = await caller(device)<{ updated?: object }>('PushSubscription/set', {
    update: { [pushSubscriptionId]: { verificationCode } },
  });
  if (!updated || !(pushSubscriptionId in updated)) return satisfySafari(device);
  await show(device.labels.enabled, { tag: 'status', silent: true });
  for (const page of await webmailPages()) page.postMessage({ verified: true });
}

const unsubscribe = async () => (await self.registration.pushManager.getSubscription())?.unsubscribe();

async function onPush(message?: PushMessage) {
  const device = await loadDevice();
  if (!device) return unsubscribe();
  if (message?.['@type'] === 'PushVerification') return verify(device, message);
  if (message?.['@type'] === 'CalendarAlert') return showReminder(message, device);
  try {
    await announceMail(device);
  } catch (error) {
    // The server sends any other push message only for new mail, so that much is known.
    await show(device.labels.newMail, { body: error instanceof LoggedOut ? device.labels.logIn : '', tag: 'status' });
    return error instanceof LoggedOut && unsubscribe();
  }
  return renew(caller(device)); // the page may stay closed for longer than a subscription lasts
}

async function resubscribe() {
  const device = await loadDevice();
  if (device) await keepSubscribed(caller(device), self.registration.pushManager, device);
}

async function webmailPages() {
  const pages = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
  return pages.filter(page => new URL(page.url).pathname === '/');
}

async function openNotification(notification: Notification) {
  notification.close();
  const threadId: string = notification.data?.threadId ?? '';
  const day: string | undefined = notification.data?.day;
  const [page] = await webmailPages();
  if (!page && day) return self.clients.openWindow(`/#/calendar/day/${day}`);
  if (!page) return self.clients.openWindow(threadId ? `/#/mail/inbox/${encodeURIComponent(threadId)}` : '/');
  page.postMessage(day ? { day } : { open: threadId }); // loading a new address could lose what the user is writing
  return page.focus();
}

/** Runs one piece of work at a time, or two push messages would announce the same mail. */
let queue: Promise<unknown> = Promise.resolve();
function inTurn(event: WorkerEvent, work: () => Promise<unknown>) {
  queue = queue.then(work).catch(console.warn);
  event.waitUntil(queue);
}

self.addEventListener('install', event => event.waitUntil(self.skipWaiting()));
self.addEventListener('push', event => inTurn(event, () => onPush(event.data?.json())));
self.addEventListener('pushsubscriptionchange', event => event.waitUntil(resubscribe().catch(console.warn)));
self.addEventListener('notificationclick', event =>
  event.waitUntil(openNotification(event.notification).catch(console.warn)),
);
