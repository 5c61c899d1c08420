// Writes a ZIP archive without compression (PKWARE APPNOTE 6.3). The archive refers to the blobs of
// its files, which the browser can keep on disk, so the page holds only one piece at a time.

const crcTable = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

const pieceBytes = 1 << 20;

async function crc32(blob: Blob): Promise<number> {
  let crc = -1;
  for (let at = 0; at < blob.size; at += pieceBytes) {
    const piece = new Uint8Array(await blob.slice(at, at + pieceBytes).arrayBuffer());
    for (const byte of piece) crc = crcTable[(crc ^ byte) & 255] ^ (crc >>> 8);
  }
  return ~crc;
}

/** Little-endian fields. */
const u16 = (n: number) => [n & 255, (n >>> 8) & 255];
const u32 = (n: number) => [...u16(n), ...u16(n >>> 16)];

function dosTime(time: Date): number[] {
  const year = Math.min(127, Math.max(0, time.getFullYear() - 1980));
  return [
    ...u16((time.getHours() << 11) | (time.getMinutes() << 5) | (time.getSeconds() >> 1)),
    ...u16((year << 9) | ((time.getMonth() + 1) << 5) | time.getDate()),
  ];
}

const version = u16(20);
/** General purpose bit 11: the name is UTF-8. */
const utf8Flag = u16(1 << 11);
/** Info-ZIP converts the names in an archive from MS-DOS despite that flag, so this one is from Unix. */
const madeOnUnix = u16((3 << 8) | 20);
const regularFile = u32(0o100644 << 16);

/** A message is far too small for the limits of the format, which are 65,535 files and 4 GiB. */
export class Zip {
  private readonly entries: BlobPart[] = [];
  private readonly directory: Uint8Array<ArrayBuffer>[] = [];
  private offset = 0;

  async add(name: string, content: Blob, modified: Date) {
    const encoded = new TextEncoder().encode(name);
    const [stored, noExtraField, size] = [u16(0), u16(0), u32(content.size)];
    const fields = [
      version,
      utf8Flag,
      stored,
      dosTime(modified),
      u32(await crc32(content)),
      size,
      size,
      u16(encoded.length),
      noExtraField,
    ].flat();
    const header = new Uint8Array([...u32(0x04034b50), ...fields, ...encoded]);
    const [noComment, firstDisk, binary] = [u16(0), u16(0), u16(0)];
    const listed = [
      u32(0x02014b50),
      madeOnUnix,
      fields,
      noComment,
      firstDisk,
      binary,
      regularFile,
      u32(this.offset),
    ].flat();
    this.directory.push(new Uint8Array([...listed, ...encoded]));
    this.entries.push(header, content);
    this.offset += header.length + content.size;
  }

  finish(): Blob {
    const directory = new Blob(this.directory);
    const [firstDisk, count, noComment] = [u16(0), u16(this.directory.length), u16(0)];
    const end = [
      u32(0x06054b50),
      firstDisk,
      firstDisk,
      count,
      count,
      u32(directory.size),
      u32(this.offset),
      noComment,
    ].flat();
    return new Blob([...this.entries, directory, new Uint8Array(end)], { type: 'application/zip' });
  }
}
