// WebAuthn's options and answers travel as JSON, with bytes in base64url. Only the newest browsers translate that themselves.
import { t } from './words';

/** Browsers bind passkeys to host names, never to IP addresses. */
export const passkeysWork = 'PublicKeyCredential' in window && !/^[\d.]+$|:/.test(location.hostname);

type Named = { id: string };

export interface Challenge {
  ticket: string;
  options: { challenge: string; user?: Named; allowCredentials?: Named[]; excludeCredentials?: Named[] };
}

const decode = (text: string) => Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), c => c.charCodeAt(0));
const encode = (bytes?: ArrayBuffer | null) =>
  bytes ? btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '') : undefined;
const decodeId = (named: Named) => ({ ...named, id: decode(named.id) });

/** Has the device make or use a passkey, and gives what the server wants back. */
export async function answer(how: 'create' | 'get', { ticket, options }: Challenge) {
  const publicKey = {
    ...options,
    challenge: decode(options.challenge),
    user: options.user && decodeId(options.user),
    allowCredentials: options.allowCredentials?.map(decodeId),
    excludeCredentials: options.excludeCredentials?.map(decodeId),
  } as unknown as PublicKeyCredentialCreationOptions;
  const given = (await navigator.credentials[how]({ publicKey }).catch(() => null)) as PublicKeyCredential | null;
  if (!given) throw new Error(t.noPasskey);
  const proof = given.response as Partial<AuthenticatorAssertionResponse & AuthenticatorAttestationResponse>;
  const response: Record<string, unknown> = { transports: proof.getTransports?.() };
  for (const part of ['clientDataJSON', 'attestationObject', 'authenticatorData', 'signature', 'userHandle'] as const) response[part] = encode(proof[part]);
  return { ticket, credential: { id: given.id, rawId: given.id, type: given.type, response } };
}
