/** Searches files and processes of this machine for a value, also in base64 and hex. */
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'

const PIECE_BYTES = 4 * 1024 * 1024

/** Base64 has three forms, by the position of the value in its text. Each lacks the characters that depend on its neighbours. */
export const encodingsOf = (value: string): readonly Buffer[] => [
  Buffer.from(value),
  Buffer.from(Buffer.from(value).toString('hex')),
  ...[0, 1, 2].map(before => {
    const text = Buffer.concat([Buffer.alloc(before), Buffer.from(value)]).toString('base64')
    return Buffer.from(text.slice(before === 0 ? 0 : 4, -4))
  }),
]

export const contains = (bytes: Buffer, forms: readonly Buffer[]): boolean =>
  forms.some(form => bytes.includes(form))

/** Paths of the regular files below a directory that contain one of the forms. */
export const filesWith = (directory: string, forms: readonly Buffer[]): readonly string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry => join(entry.parentPath, entry.name))
    .filter(path => fileContains(path, forms))

/** In pieces that overlap, because databases may be large. A file that has gone meanwhile contains nothing. */
const fileContains = (path: string, forms: readonly Buffer[]): boolean => {
  const overlap = Math.max(...forms.map(form => form.length))
  const buffer = Buffer.alloc(PIECE_BYTES)
  let file: number
  try {
    file = openSync(path, 'r')
  } catch {
    return false
  }
  try {
    for (let at = 0; ; at += PIECE_BYTES - overlap) {
      const length = readSync(file, buffer, 0, PIECE_BYTES, at)
      if (contains(buffer.subarray(0, length), forms)) return true
      if (length < PIECE_BYTES) return false
    }
  } finally {
    closeSync(file)
  }
}

/** Command lines of all processes, by process id, whose `file` (`cmdline`, `environ`) contains one of the forms. */
export const processesWith = (
  file: 'cmdline' | 'environ',
  forms: readonly Buffer[],
): ReadonlyMap<number, string> => {
  const found = new Map<number, string>()
  for (const name of readdirSync('/proc'))
    try {
      if (!/^\d+$/.test(name) || !contains(readFileSync(`/proc/${name}/${file}`), forms)) continue
      found.set(Number(name), readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' '))
    } catch {
      // It has ended.
    }
  return found
}
