import { callOnce, refresh, type Method, type RequestOf } from '../kit';

/** Calls a method without retrying: a 503 here means that the LDAP server is down. */
export const askDirectory = <M extends Method>(method: M, request: RequestOf<M>) => callOnce(method, request, 300_000).finally(refresh);
