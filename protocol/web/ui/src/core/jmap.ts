// The JMAP client (RFC 8620). Every request may reach the cluster more than once: see http.ts.
import { signal } from '@preact/signals';
import { answered, lacksBody, loginNeeded, persist, postJSON, request } from './http';
import type { Email, GetResult, Problem, Session, SetResult } from './types';

/** Undefined until the user has logged in for the first time. */
export const session = signal<Session>();

const accountOf = (s: Session) => s.primaryAccounts['urn:ietf:params:jmap:mail'] ?? Object.keys(s.accounts)[0];
export const accountId = () => accountOf(session.peek()!);

export const limit = (name: 'maxObjectsInGet' | 'maxObjectsInSet' | 'maxSizeUpload') =>
  session.peek()!.capabilities['urn:ietf:params:jmap:core'][name] as number;

/** An error of a request, of a method or of one object. */
export class JmapError extends Error {
  readonly type: string;
  constructor(readonly problem: Problem) {
    super(problem.description ?? problem.type);
    this.type = problem.type;
  }
}

export async function successful(response: Response): Promise<Response> {
  if (response.ok) return response;
  if (await lacksBody(response)) throw new JmapError({ type: 'bodyUnavailable' });
  const problem = await response.json().catch(() => ({}));
  const tooLarge = response.status === 413 || problem.limit?.startsWith('maxSize');
  throw new JmapError({ type: tooLarge ? 'tooLarge' : (problem.type ?? `HTTP ${response.status}`), description: problem.detail });
}

export async function loadSession() {
  const loaded: Session = await (await successful(await request('/jmap/session'))).json();
  // Somebody else has logged in, and must not see what this page holds.
  if (session.peek() && accountOf(loaded) !== accountId()) {
    session.value = undefined;
    location.replace('/');
  } else session.value = loaded;
}

loginNeeded.subscribe(needed => void (!needed && session.peek() && loadSession()));

export type Call = [method: string, args: object];

/** RFC 8620 §3.7: refers to the result of an earlier call of a batch, counted from 0. */
export const ref = (index: number, name: string, path: string) => ({ resultOf: String(index), name, path });

/** Makes calls in one request, and gives one result for each. The first method that fails is thrown as a JmapError. */
export function batch<T extends unknown[]>(calls: Call[], abort?: AbortSignal): Promise<T> {
  const methodCalls = calls.map(([method, args], i) => [method, { accountId: accountId(), ...args }, String(i)]);
  return persist(async () => {
    const response = await postJSON('/jmap/api', { using: Object.keys(session.peek()!.capabilities), methodCalls }, abort);
    if (response.status === 429) return undefined;
    const answers: [string, Problem, string][] = (await (await successful(response)).json()).methodResponses;
    const problem = answers.find(([name]) => name === 'error')?.[1];
    // A change keeps being retried: the calls before the failed one may have taken effect.
    if (problem?.cause === 'bodyUnavailable' && !calls.some(([method]) => method.endsWith('/set'))) throw new JmapError({ type: 'bodyUnavailable' });
    if (problem?.type === 'serverUnavailable' || problem?.type === 'serverPartialFail') return undefined;
    if (problem?.type === 'accountNotFound') await loadSession();
    if (problem) throw new JmapError(problem);
    return calls.map((_, i) => answers.find(answer => answer[2] === String(i))![1]) as T;
  }, abort);
}

export const call = async <T>(method: string, args: object = {}, abort?: AbortSignal) => (await batch<[T]>([[method, args]], abort))[0];

/** Calls `type`/get, by default for all objects. */
export const get = async <T>(type: string, args: object = {}) => (await call<GetResult<T>>(`${type}/get`, args)).list;

/** Calls `type`/set and throws the first SetError. What was to be destroyed and is not there counts as destroyed: the request may have been repeated. */
export async function set<T = { id: string }>(type: string, args: object): Promise<SetResult<T>> {
  const result = await call<SetResult<T>>(`${type}/set`, args);
  const problem = Object.values({ ...result.notCreated, ...result.notUpdated })[0] ?? Object.values(result.notDestroyed ?? {}).find(p => p.type !== 'notFound');
  if (problem) throw new JmapError(problem);
  return result;
}

/** An email with the default properties of RFC 8621 §4.2, and the values of its text and HTML bodies. */
export async function loadEmail(id: string, maxBodyValueBytes = 0): Promise<Email> {
  const [email] = await get<Email>('Email', { ids: [id], fetchHTMLBodyValues: true, fetchTextBodyValues: true, maxBodyValueBytes });
  if (!email) throw new JmapError({ type: 'notFound' });
  return email;
}

export function downloadURL(blobId: string, name: string, type: string): string {
  const fileName = name.replace(/[/\\]|^\.*$/g, '_');
  return `/jmap/download/${accountId()}/${encodeURIComponent(blobId)}/${encodeURIComponent(fileName)}?type=${encodeURIComponent(type)}`;
}

export const download = async (blobId: string, type = 'application/octet-stream', abort?: AbortSignal) =>
  (await successful(await request(downloadURL(blobId, 'blob', type), { signal: abort }))).blob();

export interface Uploaded {
  blobId: string;
  type: string;
  size: number;
}

const uploadSilenceMs = 60_000;

/** Uploads by XMLHttpRequest, since fetch tells no progress. */
export async function upload(blob: Blob, onProgress?: (fraction: number) => void, abort?: AbortSignal): Promise<Uploaded> {
  if (blob.size > limit('maxSizeUpload')) throw new JmapError({ type: 'tooLarge' });
  // A folder, or a file that has gone, would fail like a dead node, again and again.
  await blob.slice(0, 1).arrayBuffer();
  const path = `/jmap/upload/${accountId()}`;
  const send = () => new Promise<Response>((resolve, reject) => {
    const xhr = new XMLHttpRequest();
    const stop = () => xhr.abort();
    let timer = setTimeout(stop, uploadSilenceMs);
    abort?.addEventListener('abort', stop);
    xhr.upload.onprogress = event => {
      clearTimeout(timer);
      timer = setTimeout(stop, uploadSilenceMs);
      onProgress?.(event.loaded / event.total);
    };
    xhr.onloadend = () => {
      clearTimeout(timer);
      if (xhr.status && xhr.status !== 429) resolve(new Response(xhr.responseText, { status: xhr.status }));
      else reject();
    };
    xhr.open('POST', path);
    xhr.setRequestHeader('Content-Type', blob.type || 'application/octet-stream');
    xhr.send(blob);
  });
  return (await successful(await answered(path, send, abort))).json();
}
