/** The files that an image is built from: those of a folder, without the ones that its `.dockerignore` leaves out. */
import { createHash } from 'node:crypto'
import { createReadStream, lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import ignored from '@balena/dockerignore'
import { pack } from 'tar-stream'
import { textOf } from '../yaml/encoding.ts'

type Entry = {
  /** Within the folder, with slashes. */
  readonly path: string
  readonly type: 'file' | 'directory' | 'symlink'
  readonly mode: number
  readonly size: number
  readonly changedMs: number
  /** Only of a link. */
  readonly target: string
}

export type BuildContext = {
  readonly folder: string
  readonly entries: readonly Entry[]
  readonly bytes: number
  /** The Dockerfile and `.dockerignore`, if they are ignored. They are among the entries, but `COPY` must not see them. */
  readonly hidden: readonly string[]
}

export const IGNORE_FILE = '.dockerignore'

/** `dockerfile`: it belongs to the files whatever is left out. Throws what the system says of a file that can't be read. */
export const contextOf = (folder: string, dockerfile: string): BuildContext => {
  const rules = rulesOf(folder, dockerfile)
  const matcher = ignored.default({ ignorecase: false }).add([...rules])
  const hasExceptions = rules.some(rule => rule.trim().startsWith('!'))
  const entries: Entry[] = []
  const hidden: string[] = []
  const add = (below: string): void => {
    for (const name of readdirSync(join(folder, below)).sort()) {
      const path = below === '' ? name : `${below}/${name}`
      const stat = lstatSync(join(folder, path))
      const isIgnored = matcher.ignores(path)
      const isLeftOut = isIgnored && path !== dockerfile && path !== IGNORE_FILE
      if (isIgnored && !isLeftOut) hidden.push(path)
      const type = stat.isDirectory()
        ? 'directory'
        : stat.isSymbolicLink()
          ? 'symlink'
          : stat.isFile()
            ? 'file'
            : null
      // Sockets and the like mean nothing in an image.
      if (type === null) continue
      if (!isLeftOut)
        entries.push({
          path,
          type,
          mode: stat.mode & 0o7777,
          size: type === 'file' ? stat.size : 0,
          changedMs: stat.mtimeMs,
          target: type === 'symlink' ? readlinkSync(join(folder, path)) : '',
        })
      if (type === 'directory' && (!isLeftOut || hasExceptions || dockerfile.startsWith(`${path}/`)))
        add(path)
    }
  }
  add('')
  return { folder, entries, hidden, bytes: entries.reduce((sum, { size }) => sum + size, 0) }
}

/** A file of its own for one Dockerfile comes first. */
const rulesOf = (folder: string, dockerfile: string): readonly string[] => {
  for (const file of [`${dockerfile}${IGNORE_FILE}`, IGNORE_FILE])
    try {
      return textOf(readFileSync(join(folder, file)), file).split('\n')
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') throw thrown
    }
  return []
}

/** The same for the same names, rights and contents, whenever the files were written. */
export const digestOf = async ({ folder, entries }: BuildContext): Promise<string> => {
  const hash = createHash('sha256')
  for (const { path, type, mode, size, target } of entries) {
    hash.update(JSON.stringify([path, type, mode & 0o111, size, target]))
    if (type === 'file') for await (const bytes of createReadStream(join(folder, path))) hash.update(bytes)
  }
  return hash.digest('hex')
}

/** As a tar. Everything in it belongs to root, as with Docker's own client. `more`: texts by path, which replace such files. */
export const packed = (
  { folder, entries }: BuildContext,
  more: ReadonlyMap<string, string> = new Map(),
): Readable => {
  const archive = pack()
  const readable = archive as unknown as Readable
  const fill = async (): Promise<void> => {
    for (const [name, text] of more) archive.entry({ name }, text)
    for (const { path, type, mode, size, changedMs, target } of entries) {
      if (more.has(path)) continue
      const head = { name: path, type, mode, uid: 0, gid: 0, mtime: new Date(changedMs) }
      if (type !== 'file') {
        archive.entry(type === 'symlink' ? { ...head, linkname: target } : head)
        continue
      }
      const entry = archive.entry({ ...head, size })
      if (size === 0) entry.end(Buffer.alloc(0))
      // A log that grows meanwhile is read to its former end.
      else await pipeline(createReadStream(join(folder, path), { end: size - 1 }), entry)
    }
    archive.finalize()
  }
  fill().catch(thrown => readable.destroy(thrown as Error))
  return readable
}
