import { databaseName } from './device';

/** Removes the notifications, the badge, the push subscription and the service worker from this browser. */
export async function forgetDevice() {
  navigator.clearAppBadge?.().catch(() => {});
  const registration = await navigator.serviceWorker?.getRegistration();
  if (!registration) return;
  indexedDB.deleteDatabase(databaseName);
  for (const shown of (await registration.getNotifications?.()) ?? []) shown.close();
  await registration.unregister(); // which also ends its push subscription
}
