/** Creates and reads small tar archives. */
import { extract, type Header, pack } from 'tar-stream'

/** Writes the entries as given, without validating or sanitising them. */
export const packed = async (entries: readonly (Partial<Header> & { name: string; text?: string })[]) => {
  const archive = pack()
  for (const { text = '', ...header } of entries) archive.entry(header, Buffer.from(text, 'latin1'))
  archive.finalize()
  const chunks: Uint8Array[] = []
  for await (const chunk of archive) chunks.push(chunk as Uint8Array)
  return Buffer.concat(chunks)
}

export type Entry = { readonly type: string; readonly text: string; readonly link: string | null }

/** Returns the entries by name. Contents are decoded as latin1, so that every byte is a character. */
export const unpacked = async (archive: Uint8Array): Promise<Record<string, Entry>> => {
  const entries: Record<string, Entry> = {}
  const reader = extract()
  reader.end(archive)
  for await (const entry of reader) {
    const chunks: Uint8Array[] = []
    for await (const chunk of entry) chunks.push(chunk as Uint8Array)
    const { name, type, linkname } = entry.header
    entries[name.replace(/\/$/, '')] = {
      type: type ?? 'file',
      text: Buffer.concat(chunks).toString('latin1'),
      link: linkname ?? null,
    }
  }
  return entries
}
