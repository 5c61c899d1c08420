// Addresses as people type and paste them, which is far from RFC 5322.
import { visible } from '../core/format';
import type { Address } from '../core/types';
import { t } from './words';

export const isAddress = (email: string) => /^("[^"]+"|[^\s@<>()[\],;:"\\.]+(\.[^\s@<>()[\],;:"\\.]+)*)@[\p{L}\p{N}-]+(\.[\p{L}\p{N}-]+)*$/u.test(email);

/** For forms: throws what is wrong, in the user's words. */
export function checkedAddress(email: string): string {
  if (!isAddress(email)) throw new Error(t.malformed(email));
  return email;
}

const maxShown = 64;

/** An address or a host for display. A long one keeps its end, which says whose it is. */
export function shortened(address: string): string {
  const letters = [...visible(address)];
  return (letters.length > maxShown ? [...letters.slice(0, 16), '…', ...letters.slice(16 - maxShown)] : letters).join('');
}

export const sameAddress = (a: { email: string }, b: { email: string }) => a.email.toLowerCase() === b.email.toLowerCase();

/** The list with each address once, and without those of others. */
export function distinct<T extends Address>(list: T[], others: { email: string }[] = []): T[] {
  const seen = new Set(others.map(({ email }) => email.toLowerCase()));
  return list.filter(({ email }) => !seen.has(email.toLowerCase()) && seen.add(email.toLowerCase()));
}

export function formatAddress({ name, email }: Address): string {
  if (!name) return email;
  return `${/[,;<>"@]/.test(name) ? JSON.stringify(name) : name} <${email}>`;
}

/** Reads a list, divided by commas, semicolons, lines or spaces. What is no address is kept as one, so that it is seen and mended rather than lost. */
export function parseAddresses(text: string): Address[] {
  const pieces = text.normalize().replace(/[\u200b-\u200f\u202a-\u202e\ufeff]/g, '').match(/("(\\.|[^"\\])*"|[^,;\n>])+>?,?/g) ?? [];
  return pieces.flatMap((piece, i) => {
    // Outlook copies "Trần, Đức <duc@example.org>" without quotes.
    if (/^[^@]+,$/.test(piece) && pieces[i + 1]?.includes('<')) {
      pieces[i + 1] = piece + pieces[i + 1];
      return [];
    }
    return parsePiece(piece.replace(/,$/, '').replace(/\bmailto:/gi, '').trim());
  });
}

function parsePiece(piece: string): Address[] {
  const bracketed = /^(.*)<([^<>]+)>?$/.exec(piece);
  // In "a@example.org Binh <b@example.org>", the first address is no part of the name.
  const [, first, rest] = /^([^\s"'<]+@[^\s<]+)\s+(.*<.*)$/.exec(piece) ?? [];
  if (first && !rest.startsWith('<')) return [...parsePiece(first), ...parsePiece(rest)];
  if (bracketed) return [{ name: unquote(bracketed[1]), email: bracketed[2].trim() }];
  const words = piece.split(/\s+/);
  const emails = words.filter(word => word.includes('@'));
  if (!emails.length || isAddress(piece)) return piece ? [{ name: null, email: piece }] : [];
  const name = emails.length === 1 ? unquote(words.filter(word => word !== emails[0]).join(' ')) : null;
  return emails.map(email => ({ name, email: unquote(email)! }));
}

const unquote = (text: string) => text.trim().replace(/^["'(](.*)["')]$/, '$1').replace(/\\(.)/g, '$1') || null;

/** Undoes percent-encoding, and leaves alone what only looks like it. */
export function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Reads a mailto: link. RFC 6068 §4: only the harmless fields are taken; §5: a plus is no space. */
export function parseMailto(url: string) {
  const fields = [...new URLSearchParams(url.replace(/^mailto:/i, 'to=').replace('?', '&').replaceAll('+', '%2B'))];
  const field = (name: string) => fields.filter(([key]) => key.toLowerCase() === name).map(([, value]) => value).join('\n');
  const [to, cc, bcc] = ['to', 'cc', 'bcc'].map(name => distinct(parseAddresses(field(name))));
  return { to, cc, bcc, subject: field('subject').replace(/\s+/g, ' '), body: field('body') };
}
