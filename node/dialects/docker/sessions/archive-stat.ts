/** The file metadata that `docker cp` needs before the content, read from the archive's first tar header. */
import { basename } from 'node:path/posix'
import { extract, type Header } from 'tar-stream'

/** Extended records for long names or attributes may precede the first header. */
export const FIRST_HEADER_BYTES_MAX = 1024 * 1024

/** Returns the first file's header, or null if the bytes do not contain all of it. */
export const firstHeader = (archive: Uint8Array): Promise<Header | null> =>
  new Promise(resolve => {
    const parser = extract()
    parser.once('entry', header => {
      resolve(header)
      parser.destroy()
    })
    // These bytes are only a prefix of the archive, which the parser reports as an error.
    parser.once('error', () => resolve(null))
    parser.once('close', () => resolve(null))
    parser.end(archive)
  })

/** Go's `os.FileMode`. */
const TYPE_BITS: Readonly<Partial<Record<Header['type'], number>>> = {
  directory: 2 ** 31,
  symlink: 2 ** 27,
  'block-device': 2 ** 26,
  'character-device': 2 ** 26 + 2 ** 21,
  fifo: 2 ** 25,
}
const PERMISSIONS = 0o777
const SPECIAL_BITS: readonly (readonly [unix: number, go: number])[] = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20],
]

const goMode = ({ mode, type }: Header): number =>
  SPECIAL_BITS.reduce(
    (sum, [unix, go]) => sum + ((mode & unix) === 0 ? 0 : go),
    (mode & PERMISSIONS) + (TYPE_BITS[type] ?? 0),
  )

/** Builds the value of the `X-Docker-Container-Path-Stat` header. */
export const statHeader = (path: string, header: Header): string => {
  const stat = {
    name: basename(path) || '/',
    size: header.size,
    mode: goMode(header),
    mtime: header.mtime.toISOString(),
    linkTarget: header.linkname ?? '',
  }
  return Buffer.from(JSON.stringify(stat)).toString('base64')
}
