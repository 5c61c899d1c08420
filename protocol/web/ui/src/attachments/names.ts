// File names that are safe to extract on Windows, macOS and Linux.

/** File systems allow 255 bytes. The rest is for the extension and a number. */
const maxStemBytes = 200;

const reserved = /^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[\d¹²³]) *(\.|$)/i;

function shorten(text: string): string {
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(maxStemBytes));
  return text.slice(0, read);
}

/** Returns the name without a path, and without characters and device names that a system rejects. */
export function safeName(name: string, suffix = ''): string {
  const cleaned = name
    .normalize()
    .replace(/[\p{Cf}\p{Cs}]/gu, '')
    .replace(/[\p{Cc}/\\:*?"<>|]/gu, '_');
  // Spaces and dots are dropped at both ends, because Windows ignores them and Linux hides the file.
  const trimmed = /[^.\s](.*[^.\s])?/su.exec(cleaned)?.[0] ?? '_';
  const extension = /\.\w{1,10}$/.exec(trimmed)?.[0] ?? '';
  const stem = shorten(trimmed.slice(0, trimmed.length - extension.length)).trimEnd();
  return (reserved.test(trimmed) ? '_' : '') + stem + suffix + extension;
}

/** Returns safe names that differ even where letter case does not count: "a.pdf", "a (2).pdf". */
export function uniqueNames(names: string[]): string[] {
  const lastNumber = new Map<string, number>();
  return names.map(name => {
    let unique = safeName(name);
    const key = unique.toUpperCase();
    let number = lastNumber.get(key) ?? 1;
    while (lastNumber.has(unique.toUpperCase())) unique = safeName(name, ` (${++number})`);
    lastNumber.set(unique.toUpperCase(), 1).set(key, number);
    return unique;
  });
}
