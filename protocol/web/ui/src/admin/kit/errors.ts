// Errors of the admin API in the user's language.
import { language } from '../../core/preferences';
import { words } from '../../core/words';
import type { I18nMessage } from '../api.gen';
import { codesOf, translate } from './messages';

const byStatus: Record<number, string> = words('admin.errors', {
  0: 'The server is not responding. Check your connection and try again.',
  403: 'You do not have permission to do this.',
  404: 'The item was not found.',
  409: 'The item already exists.',
  412: 'This action is not possible in the current state.',
  413: 'The request is too large.',
  422: 'The input is not valid.',
  500: 'Something went wrong.',
  503: 'The cluster is temporarily unavailable. Try again shortly.',
  504: 'The server did not respond, so the change may or may not have been applied. Check before you try again.',
});

function wording(status: number, english: string, message?: I18nMessage): string {
  const general = byStatus[status] ?? byStatus[500];
  if (!english || status === 504) return general;
  // Without a code there is no translation, so the status explains the error in the user's language.
  return language.value === 'en' || codesOf(message).length ? translate(message, english) : `${general} (${english})`;
}

export class ApiError extends Error {
  readonly codes: string[];

  constructor(readonly status: number, english = '', message?: I18nMessage) {
    super(wording(status, english, message));
    this.codes = codesOf(message);
  }
}
