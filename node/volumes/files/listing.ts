/** Lists the regular files below a directory with GNU find, which never follows a symlink, even one that replaces a directory. */
import { assertExit, startProgram, type Work } from './programs.ts'

const FORMAT = '%i %n %s %b %m %C@ %T@ %P\\0'
const RECORD = /^(\d+) (\d+) (\d+) (\d+) (\d+) (\S+) (\S+) (.+)$/s
const BLOCK_BYTES = 512

export type ListedFile = {
  /** Relative, with one character for each byte, because file names need not be UTF-8. */
  readonly path: string
  /** Changes with every change of the file, within the limits that `changes.ts` describes. */
  readonly version: string
  readonly inode: string
  readonly links: number
  readonly bytes: number
  readonly allocatedBytes: number
  readonly mode: number
  readonly ctimeSeconds: number
  /** Decimal seconds, with all digits. */
  readonly mtime: string
}

/** Yields find's output. With `mayChange`, files that cannot be listed are left out instead of failing the listing. */
export async function* readListing(
  root: string,
  work: Work,
  { mayChange }: { readonly mayChange: boolean },
): AsyncGenerator<Uint8Array> {
  const { stdout, exit } = startProgram(['find', `${root}/`, '-type', 'f', '-printf', FORMAT], work)
  // A listener keeps Node.js from discarding unread output when the program exits.
  stdout.on('readable', () => undefined)
  try {
    yield* stdout
  } finally {
    work.signal.throwIfAborted()
  }
  assertExit('list the files of a volume', await exit, mayChange ? [0, 1] : [0])
}

/** Yields the files of each chunk together, which is much faster than one at a time. */
export async function* parseListing(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly ListedFile[]> {
  let rest = ''
  for await (const chunk of chunks) {
    const records = `${rest}${Buffer.from(chunk).toString('latin1')}`.split('\0')
    rest = records.pop() ?? ''
    yield records.flatMap(parseRecord)
  }
}

const parseRecord = (record: string): ListedFile[] => {
  const [, inode = '', links, bytes, blocks, mode = '', ctime, mtime = '', path] = RECORD.exec(record) ?? []
  if (path === undefined) return []
  return [
    {
      path,
      version: `${inode} ${bytes} ${ctime} ${mtime}`,
      inode,
      links: Number(links),
      bytes: Number(bytes),
      allocatedBytes: Number(blocks) * BLOCK_BYTES,
      mode: Number.parseInt(mode, 8),
      ctimeSeconds: Number(ctime),
      mtime,
    },
  ]
}

export const listFiles = (
  root: string,
  work: Work,
  options: { readonly mayChange: boolean },
): AsyncGenerator<readonly ListedFile[]> => parseListing(readListing(root, work, options))

/** Joins a directory and the `path` of a listed file. */
export const pathBelow = (root: string, path: string): Buffer =>
  Buffer.concat([Buffer.from(`${root}/`), Buffer.from(path, 'latin1')])
