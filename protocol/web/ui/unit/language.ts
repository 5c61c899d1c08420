import { language } from '../src/core/preferences';

/** Returns the result of `read` for a user who has chosen Vietnamese. */
export function inVietnamese<T>(read: () => T): T {
  language.value = 'vi';
  try {
    return read();
  } finally {
    language.value = 'en';
  }
}
