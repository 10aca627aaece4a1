/** Searches files and processes of this machine for a value, also in base64 and hex. */
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'

const CHUNK_BYTES = 4 * 1024 * 1024

/**
 * Returns the value as plaintext, hex and base64. Base64 has three encodings, depending on the value's offset. Each
 * omits the characters that depend on adjacent bytes.
 */
export const encodingsOf = (value: string): readonly Buffer[] => [
  Buffer.from(value),
  Buffer.from(Buffer.from(value).toString('hex')),
  ...[0, 1, 2].map(before => {
    const text = Buffer.concat([Buffer.alloc(before), Buffer.from(value)]).toString('base64')
    return Buffer.from(text.slice(before === 0 ? 0 : 4, -4))
  }),
]

export const contains = (bytes: Buffer, encodings: readonly Buffer[]): boolean =>
  encodings.some(form => bytes.includes(form))

/** Paths of the regular files below a directory that contain one of the forms. */
export const filesWith = (directory: string, encodings: readonly Buffer[]): readonly string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry => join(entry.parentPath, entry.name))
    .filter(path => fileContains(path, encodings))

/** Reads overlapping chunks, because databases may be large. Returns false if the file has been deleted. */
const fileContains = (path: string, encodings: readonly Buffer[]): boolean => {
  const overlap = Math.max(...encodings.map(form => form.length))
  const buffer = Buffer.alloc(CHUNK_BYTES)
  let file: number
  try {
    file = openSync(path, 'r')
  } catch {
    return false
  }
  try {
    for (let at = 0; ; at += CHUNK_BYTES - overlap) {
      const length = readSync(file, buffer, 0, CHUNK_BYTES, at)
      if (contains(buffer.subarray(0, length), encodings)) return true
      if (length < CHUNK_BYTES) return false
    }
  } finally {
    closeSync(file)
  }
}

/** Command lines of all processes, by process id, whose `file` (`cmdline`, `environ`) contains one of the forms. */
export const processesWith = (
  file: 'cmdline' | 'environ',
  encodings: readonly Buffer[],
): ReadonlyMap<number, string> => {
  const found = new Map<number, string>()
  for (const name of readdirSync('/proc'))
    try {
      if (!/^\d+$/.test(name) || !contains(readFileSync(`/proc/${name}/${file}`), encodings)) continue
      found.set(Number(name), readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' '))
    } catch {
      // The process has exited.
    }
  return found
}
