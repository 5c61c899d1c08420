// Calls of the admin API.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { backOff, fetchWhole, login } from '../../core/http';
import { loadSession } from '../../core/jmap';
import { useLoad, type Loaded } from '../../kit';
import { askPassword } from '../../security/withPassword';
import type { Methods } from '../api.gen';
import { ApiError } from './errors';

export type Method = keyof Methods;
export type RequestOf<M extends Method> = Methods[M]['request'];
export type AnswerOf<M extends Method> = NonNullable<Methods[M]['response']>;

/** Enough to outlast an election: about ten seconds. */
const attempts = 7;
const readPatienceMs = 20_000;
const changePatienceMs = 120_000;

/** Asks once. Without an answer the error's status is 0. */
export async function callOnce<M extends Method>(method: M, request?: RequestOf<M>, patienceMs = readPatienceMs): Promise<AnswerOf<M>> {
  const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(request ?? {}) };
  const response = await fetchWhole(`/admin/v1/${method}`, init, patienceMs).catch(() => undefined);
  if (!response) throw new ApiError(0);
  if (response.ok) return (await response.json()) ?? []; // Go encodes an empty list as null
  if (response.status === 401) return login().then(() => callOnce(method, request, patienceMs));
  if (response.status === 428) return loadSession().then(askPassword).then(() => callOnce(method, request, patienceMs));
  const said = await response.json().catch(() => ({}));
  throw new ApiError(response.status, said.error ?? said.detail, said.message);
}

async function repeating<T>(statuses: number[], call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      if (attempt === attempts || !statuses.includes((error as ApiError).status)) throw error;
    }
    await backOff(attempt - 1);
  }
}

/** Calls a method that changes nothing, again if a node fails. */
export const read = <M extends Method>(method: M, request?: RequestOf<M>) => repeating([0, 502, 503, 504], () => callOnce(method, request));

const changes = signal(0);

/** Has every `useRead` read again. */
export const refresh = () => void changes.value++;

/** Calls a method that changes something, and then refreshes the screen. */
export const change = <M extends Method>(method: M, request?: RequestOf<M>) => changeQuietly(method, request).finally(refresh);

/** The same without refreshing. It is repeated only where the node says that nothing has happened. */
export async function changeQuietly<M extends Method>(method: M, request?: RequestOf<M>): Promise<AnswerOf<M>> {
  try {
    return await repeating([503], () => callOnce(method, request, changePatienceMs));
  } catch (error) {
    throw [0, 502].includes((error as ApiError).status) ? new ApiError(504) : error;
  }
}

/** Reads at first, when the request changes, after each `change`, and `everySeconds` after the last answer if that is given. */
export function useRead<M extends Method>(method: M, request?: RequestOf<M>, everySeconds?: number): Loaded<AnswerOf<M>> {
  return useFresh(() => read(method, request), { method, request }, everySeconds);
}

/** `useRead` for what takes several calls. */
export function useFresh<T>(load: () => Promise<T>, request: object, everySeconds?: number): Loaded<T> {
  const loaded = useLoad(load, [JSON.stringify(request), changes.value]);
  useEffect(() => {
    if (!everySeconds || !(loaded.value || loaded.error)) return;
    // A hidden tab gets no frames, and so asks nothing.
    const timer = setTimeout(() => requestAnimationFrame(loaded.reload), everySeconds * 1000);
    return () => clearTimeout(timer);
  }, [loaded.value, loaded.error, everySeconds]);
  return loaded;
}

/** For a method that answers "not found" in the place of an empty list. */
export const orNone = <T>(loaded: Loaded<T[]>): Loaded<T[]> => ((loaded.error as ApiError)?.status === 404 ? { value: [], reload: loaded.reload } : loaded);
