// Files on their way to and from the API, which has bytes in Base64.
import { language } from '../../core/preferences';
import { saveFile } from '../../core/saveFile';
import { t } from './words';

const maxBytes = 16 << 20;

/** Excel expects a semicolon in languages whose decimal separator is a comma. */
export const separator = () => ((1.5).toLocaleString(language.value).includes(',') ? ';' : ',');

/** The bytes go as they are: the node finds out their encoding. */
export const encoded = (file: File) => new Promise<string>((resolve, reject) => {
  if (file.size > maxBytes) throw new Error(t.tooLarge);
  const reader = new FileReader();
  reader.onload = () => resolve((reader.result as string).split(',')[1] ?? '');
  reader.onerror = () => reject(reader.error);
  reader.readAsDataURL(file);
});

export const decoded = (base64: string) => Uint8Array.from(atob(base64), byte => byte.charCodeAt(0));

export const download = (name: string, content: BlobPart, type = 'text/csv') => saveFile(name, new Blob([content], { type }));
