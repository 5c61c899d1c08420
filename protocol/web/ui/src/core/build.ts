// Keeps the page of one version while nodes of two versions serve.
import { signal } from '@preact/signals';
import { backOff, request } from './http';
import { parts } from './parts';

/** Put in front of the first script by build.mjs. */
declare const BUILD: { version: string; css: string };

/** Whether the node that was asked last has another version of the page. */
export const outdated = signal(false);

const savers = new Set<() => unknown>();

/** Has `save` awaited before the page reloads itself; if it fails, there is no reload. Returns what takes that back. */
export function beforeReload(save: () => unknown): () => void {
  savers.add(save);
  return () => void savers.delete(save);
}

export const saveEverything = () => Promise.all([...savers].map(save => save()));

export async function reload() {
  await saveEverything();
  location.reload();
}

export async function checkVersion() {
  const response = await request('/version');
  if (response.ok) outdated.value = (await response.text()) !== BUILD.version;
}

export function installStyles() {
  document.head.appendChild(document.createElement('style')).textContent = BUILD.css;
}

/** Imports a script of this page's version. Browsers remember an import that failed, so each attempt has an address of its own. */
export const importScript = (name: string, attempt: number) => import(`${location.origin}/${name}.js?v=${BUILD.version}&attempt=${attempt}`);

export async function loadParts() {
  for (let attempt = 0; !parts.value; attempt++) {
    try {
      parts.value = (await importScript('more', attempt)).parts;
    } catch (error) {
      console.warn(error);
      await checkVersion();
      // Without the second script nothing can have been written yet.
      if (outdated.value && attempt >= 2) return reload();
      await backOff(attempt);
    }
  }
}
