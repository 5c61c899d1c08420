// The levels of access that webmail and the admin UI offer, in the letters of RFC 4314 §2.1.

export const letters = { read: 'lrs', write: 'lrswipte', all: 'lrswipkxtea' };

export type Level = keyof typeof letters;

/** The level that describes some rights. Rights that lie between two levels count as the higher one. */
export const levelOf = (rights: string): Level =>
  /[kxa]/.test(rights) ? 'all' : /[wite]/.test(rights) ? 'write' : 'read';
