// A mail loads nothing by itself. The page fetches its pictures, from the mail's parts or through the node's proxy, and hands them in as blobs.
import { postJSON } from '../core/http';
import { download } from '../core/jmap';
import type { BodyPart, Email } from '../core/types';

const maxImages = 300;
const atOnce = 4;

/** Never SVG: a blob has the page's origin, and an SVG that is opened in a tab is a document. */
export const isPicture = ({ type }: { type: string }) => /^image\/(png|p?jpe?g|gif|webp|avif|bmp)$/.test(type);

/** The pictures of the open conversation, by blob id or remote address. */
const fetched = new Map<string, Promise<string>>();
let reading = new AbortController();

export function forgetImages() {
  reading.abort();
  reading = new AbortController();
  for (const url of fetched.values()) url.then(URL.revokeObjectURL, () => {});
  fetched.clear();
}

function once(key: string, load: () => Promise<Blob>): Promise<string> {
  if (!fetched.has(key)) {
    // Browsers tell the formats of pictures apart by themselves, so one that is labelled wrongly still shows.
    const url = load().then(blob => URL.createObjectURL(isPicture(blob) ? blob : new Blob([blob], { type: 'image/png' })));
    fetched.set(key, url);
    url.catch(() => fetched.delete(key));
  }
  return fetched.get(key)!;
}

export const partImage = (part: BodyPart) => once(part.blobId, () => download(part.blobId, isPicture(part) ? part.type : undefined, reading.signal));

const remoteImage = (url: string) => once(url, async () => {
  const response = await postJSON('/proxy/image', { url }, reading.signal);
  if (!response.ok) throw new Error(response.statusText);
  return response.blob();
});

const waiting = (root: HTMLElement) => [...root.querySelectorAll<HTMLElement>('[data-src], [data-background]')];
const addressOf = ({ dataset }: HTMLElement) => dataset.src ?? dataset.background ?? '';
const isRemote = (element: HTMLElement) => /^http/i.test(addressOf(element));

export const hasRemoteImages = (root: HTMLElement) => waiting(root).some(isRemote);

// RFC 2392: a cid: address is the Content-ID with percent escapes. "part:" is the page's own, which the sanitizer lets no mail use.
function partAt(email: Email, address: string) {
  const name = address.slice(address.indexOf(':') + 1).replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
  return [...email.attachments, ...email.htmlBody].find(part => (address.startsWith('part:') ? part.partId : part.cid) === name);
}

/** Shows the mail's own pictures; remote ones if `remote`, or if they are here already. Says whether all that were wanted came. */
export async function showImages(root: HTMLElement, email: Email, remote: boolean): Promise<boolean> {
  const { signal } = reading;
  const queue = waiting(root).filter(e => (isRemote(e) ? remote || fetched.has(addressOf(e)) : partAt(email, addressOf(e))));
  let complete = !queue.splice(maxImages).length;
  async function work() {
    for (let element; !signal.aborted && (element = queue.shift()); ) {
      try {
        const url = await (isRemote(element) ? remoteImage(addressOf(element)) : partImage(partAt(email, addressOf(element))!));
        if (element.dataset.src) element.setAttribute('src', url);
        else element.style.backgroundImage = `url("${url}")`;
        delete element.dataset.src;
        delete element.dataset.background;
      } catch {
        complete = false;
      }
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work));
  return complete;
}
