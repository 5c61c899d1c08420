// The JMAP client (RFC 8620). Every request may reach the cluster more than once: see http.ts.
import { signal } from '@preact/signals';
import { answered, lacksBody, loginNeeded, persist, postJSON, request } from './http';
import { bare, byOwner, idsIn, mapIds, ownerOf, within } from './ids';
import type { Email, GetResult, Problem, Session, SetResult } from './types';

/** Undefined until the user has logged in for the first time. */
export const session = signal<Session>();

const accountOf = (s: Session) => s.primaryAccounts['urn:ietf:params:jmap:mail'] ?? Object.keys(s.accounts)[0];
export const accountId = () => accountOf(session.peek()!);

/** The ids of the accounts that share folders with the user. */
export const sharedAccounts = () => Object.keys(session.peek()!.accounts).filter(id => id !== accountId());

export const limit = (name: 'maxCallsInRequest' | 'maxObjectsInGet' | 'maxObjectsInSet' | 'maxSizeUpload') =>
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

/** A new email belongs to the account of its mailbox, wherever its attachments are. */
const creates = (args: object) => 'create' in args || 'emails' in args;

/** The shared account that a call is about: the one it names, that of the call it refers to, or that of its ids. */
function ownerOfCall([, args]: Call, earlier: (string | undefined)[]): string | undefined {
  if ('accountId' in args) return args.accountId === accountId() ? undefined : (args.accountId as string);
  const reference = Object.entries(args).find(([name]) => name[0] === '#');
  if (reference) return earlier[reference[1].resultOf];
  return ownerOf(idsIn(args, property => property !== 'inMailboxOtherThan' && !(property === 'blobId' && creates(args)))[0]);
}

/** The arguments as the server takes them. Attachments from another account are copied first (RFC 8620 §6.3). */
async function forServer(args: object, owner?: string): Promise<object> {
  const foreign = creates(args) ? idsIn(args, property => property === 'blobId').filter(id => ownerOf(id) && ownerOf(id) !== owner) : [];
  const copies: Record<string, string> = {};
  for (const ids of byOwner(foreign, id => id)) {
    const { copied } = await call<{ copied?: Record<string, string> }>('Blob/copy', { accountId: accountId(), fromAccountId: ownerOf(ids[0]), blobIds: ids.map(bare) });
    for (const id of ids) copies[id] = copied?.[bare(id)] ?? id;
  }
  return { ...mapIds(args, id => copies[id] ?? (ownerOf(id) === owner ? bare(id) : id)), accountId: owner ?? accountId() };
}

/**
 * Makes calls in one request, and gives one result for each. The first method that fails is thrown as a JmapError.
 * Each call goes to the account of its ids: see ids.ts.
 */
export async function batch<T extends unknown[]>(calls: Call[], abort?: AbortSignal): Promise<T> {
  const owners: (string | undefined)[] = [];
  const methodCalls: unknown[] = [];
  for (const [i, one] of calls.entries()) {
    owners[i] = ownerOfCall(one, owners);
    methodCalls[i] = [one[0], await forServer(one[1], owners[i]), String(i)];
  }
  return persist(async () => {
    const response = await postJSON('/jmap/api', { using: Object.keys(session.peek()!.capabilities), methodCalls }, abort);
    if (response.status === 429) return undefined;
    const { methodResponses, sessionState } = await (await successful(response)).json();
    const answers: [string, Problem, string][] = methodResponses;
    const problem = answers.find(([name]) => name === 'error')?.[1];
    // A change keeps being retried: the calls before the failed one may have taken effect.
    if (problem?.cause === 'bodyUnavailable' && !calls.some(([method]) => method.endsWith('/set'))) throw new JmapError({ type: 'bodyUnavailable' });
    if (problem?.type === 'serverUnavailable' || problem?.type === 'serverPartialFail') return undefined;
    // RFC 8620 §3.4: an account was shared or is no longer shared, or somebody else has logged in.
    if (sessionState !== session.peek()?.state) await loadSession();
    if (problem) throw new JmapError(problem.type === 'accountNotFound' ? { type: 'notFound' } : problem);
    return owners.map((owner, i) => {
      const result = answers.find(answer => answer[2] === String(i))![1];
      return owner ? mapIds(result, id => within(id, owner)) : result;
    }) as T;
  }, abort);
}

type Fields = Record<string, unknown>;

/** Divides a call whose `ids`, `emailIds`, `update` or `destroy` are of several accounts into one for each. */
function divided(args: Fields): Fields[] {
  const lists = ['ids', 'emailIds', 'update', 'destroy'].filter(name => args[name]);
  const idsOf = (list: unknown) => (Array.isArray(list) ? list : Object.keys(list as object));
  const groups = byOwner(lists.flatMap(name => idsOf(args[name])), id => id);
  if (groups.length < 2) return [args];
  return groups.map(ids => {
    const only = (list: unknown) =>
      Array.isArray(list) ? list.filter(id => ids.includes(id)) : Object.fromEntries(Object.entries(list as object).filter(([id]) => ids.includes(id)));
    return { ...args, accountId: ownerOf(ids[0]) ?? accountId(), ...Object.fromEntries(lists.map(name => [name, only(args[name])])) };
  });
}

function merged(all: Fields, more: Fields): Fields {
  for (const [name, value] of Object.entries(more)) {
    const before = all[name];
    all[name] = Array.isArray(before) ? before.concat(value ?? []) : before && typeof before === 'object' ? { ...before, ...(value as object) } : (before ?? value);
  }
  return all;
}

/** Makes one call. Unlike in a batch, its ids may be of several accounts. */
export async function call<T>(method: string, args: object = {}, abort?: AbortSignal): Promise<T> {
  const results: Fields[] = [];
  for (const part of divided(args as Fields)) results.push(...(await batch<[Fields]>([[method, part]], abort)));
  return results.reduce(merged) as T;
}

/** Makes any number of calls that do not refer to each other. */
export async function callAll<T>(calls: Call[]): Promise<T[]> {
  const results: T[] = [];
  while (results.length < calls.length) results.push(...(await batch<T[]>(calls.slice(results.length, results.length + limit('maxCallsInRequest')))));
  return results;
}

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
  return `/jmap/download/${ownerOf(blobId) ?? accountId()}/${encodeURIComponent(bare(blobId))}/${encodeURIComponent(fileName)}?type=${encodeURIComponent(type)}`;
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
