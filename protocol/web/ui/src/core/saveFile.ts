/** The browser may still be asking where to save the file. */
const keptMs = 60_000;

/** Has the browser download what the page has created. */
export function saveFile(name: string, content: Blob) {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), keptMs);
}
