/**
 * Reads a size such as "1,5 GB" as bytes, or returns NaN. A bare number is of the unit `usual`.
 * It agrees with internal/input, except that a KB is 1024 bytes, as everywhere in the web UI.
 */
export function parseSize(text: string, usual = 'b'): number {
  const form = /^(\d+)(?:[.,](\d+))?\s*([kmgt]i?b?|b|bytes?)?$/;
  const [, whole, fraction = '', unit = usual] = form.exec(text.trim().toLowerCase()) ?? [];
  if (fraction.length === 3 && whole !== '0') return Number.NaN; // the separator may be one of thousands
  const exact = Number(`${whole}.${fraction}`) * 1024 ** 'bkmgt'.indexOf(unit[0]);
  const bytes = Math.floor(exact);
  return Number.isSafeInteger(bytes) && (bytes === exact || (unit[0] !== 'b' && bytes > 0)) ? bytes : Number.NaN;
}
