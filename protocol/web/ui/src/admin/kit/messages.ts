// Translates the messages that the admin API returns (see package internal/i18n).
import { type Catalogues, fill, lookUp } from '../../core/catalogues';
import { language } from '../../core/preferences';
import type { I18nMessage } from '../api.gen';

/** Added to admin.js by build.mjs. */
declare const MESSAGES: Catalogues;

/** Returns a message in the user's language. Older nodes send no message, only the English text. */
export function translate(message: I18nMessage | null | undefined, english = ''): string {
  if (!message) return english;
  const args = message.args?.map(arg => translate(arg)) ?? [];
  if (!message.code) return args.length ? args.join('') : message.text;
  const count = args.length === 1 && /^\d+$/.test(args[0]) ? Number(args[0]) : undefined;
  const translation = lookUp([MESSAGES], language.value, message.code, count);
  return translation === undefined ? message.text : fill(translation, args);
}

/** Returns the codes of a message and of all its arguments. */
export function codesOf(message: I18nMessage | null | undefined): string[] {
  if (!message) return [];
  return [...(message.code ? [message.code] : []), ...(message.args ?? []).flatMap(codesOf)];
}
