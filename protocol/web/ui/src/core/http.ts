// Requests that outlast a node's death and the end of a login.
import { signal } from '@preact/signals';

/** How many requests have found no node for some seconds. */
export const stalled = signal(0);
/** Whether requests wait for the user to log in. */
export const loginNeeded = signal(false);

const waitingForLogin: (() => void)[] = [];
const noticedAfterAttempts = 4;
const firstPatienceMs = 15_000;

/** The login form calls this when it has succeeded: what waited goes on. */
export function loggedIn() {
  loginNeeded.value = false;
  for (const resume of waitingForLogin.splice(0)) resume();
}

/** Brings up the login form, and waits until it has succeeded. */
export function login(): Promise<void> {
  loginNeeded.value = true;
  return new Promise(resume => waitingForLogin.push(resume));
}

export const backOff = (attempt: number) => new Promise(done => setTimeout(done, Math.min(5000, 200 * 2 ** attempt) * (0.75 + Math.random() / 2)));

/** Repeats `attempt`, with growing pauses, until it gives something or throws. */
export async function persist<T>(attempt: (n: number) => Promise<T | undefined>, abort?: AbortSignal | null): Promise<T> {
  let n = 0;
  try {
    for (;;) {
      abort?.throwIfAborted();
      const result = await attempt(n);
      if (result !== undefined) return result;
      if (++n === noticedAfterAttempts) stalled.value++;
      await backOff(n - 1);
    }
  } finally {
    if (n >= noticedAfterAttempts) stalled.value--;
  }
}

/** Whether a download failed because the message is unavailable. That may last for hours, and the server works. */
export async function lacksBody(response: Response): Promise<boolean> {
  return response.status === 503 && (await response.clone().json().catch(() => undefined))?.cause === 'bodyUnavailable';
}

/** Repeats `send` until a node answers. A 401 waits for the user to log in, except under /auth/, where it is the answer. */
export function answered(path: string, send: (attempt: number) => Promise<Response>, abort?: AbortSignal | null): Promise<Response> {
  return persist(async attempt => {
    for (;;) {
      const response = await send(attempt).catch(() => undefined);
      if (response && (await lacksBody(response))) return response;
      // 502 and 504 are a balancer's word for a dead node.
      if (!response || [502, 503, 504].includes(response.status)) return undefined;
      if (response.status !== 401 || path.startsWith('/auth/')) return response;
      await login();
    }
  }, abort);
}

/** Like fetch, but repeated until a whole answer has come. So the request must be harmless when it is done twice. */
export const request = (path: string, init: RequestInit = {}) => answered(path, n => fetchWhole(path, init, firstPatienceMs * Math.min(8, n + 1)), init.signal);

export const postJSON = (path: string, body: unknown, abort?: AbortSignal) =>
  request(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body), signal: abort });

// A machine that loses power closes no connection, so silence counts as failure, also in the middle of an answer.
export async function fetchWhole(path: string, init: RequestInit, patienceMs: number): Promise<Response> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  init.signal?.addEventListener('abort', abort);
  let timer = setTimeout(abort, patienceMs);
  try {
    const response = await fetch(path, { ...init, signal: controller.signal });
    const reader = response.clone().body?.getReader();
    while (reader && !(await reader.read()).done) {
      clearTimeout(timer);
      timer = setTimeout(abort, patienceMs);
    }
    return response;
  } finally {
    clearTimeout(timer);
    init.signal?.removeEventListener('abort', abort);
  }
}
