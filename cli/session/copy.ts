/** Copies between this machine and a container. What the copy is called follows the rules of `docker cp`. */
import { chmod, lstat, mkdir, unlink } from 'node:fs/promises'
import { basename, dirname, join, posix, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract, type Headers, pack } from 'tar-fs'
import { extract as readTar } from 'tar-stream'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'

export type Kind = 'file' | 'folder'

export type Container = {
  /** A tar of the file or folder, under its own name. Throws E_NOT_FOUND. */
  copyOut(path: string): Promise<Readable>
  /** Unpacks a tar into a folder that is there. */
  copyIn(path: string, tar: Readable): Promise<void>
}

/** The name that the copy gets in a folder. Null: what is in the source goes into the folder itself. */
type Landing = { readonly folder: string; readonly name: string | null }

type CopyPath = { readonly path: string; readonly kind: Kind | null }

/** A path that ends with `/` names a folder; one that ends with `/.` its contents. Throws when the copy has no place. */
export const landingOf = (
  source: CopyPath,
  target: CopyPath,
  paths: Pick<typeof posix, 'basename' | 'dirname'>,
): Landing => {
  if (target.kind === 'folder') {
    const isContents = source.kind === 'folder' && /(^|\/)\.$/.test(source.path)
    return { folder: target.path, name: isContents ? null : nameOf(source.path) }
  }
  if (source.kind === 'folder' && target.kind === 'file')
    throw new Failure('E_INVALID', `${target.path} is a file, so a folder can't be copied there`)
  if (source.kind === 'file' && target.kind === null && target.path.endsWith('/'))
    throw missing(`there is no folder ${target.path}`)
  return { folder: paths.dirname(target.path), name: paths.basename(target.path) }
}

const missing = (message: string): Failure =>
  new Failure('E_NOT_FOUND', {
    message,
    try: 'a path that exists; in a container: tutti exec TARGET ls -l PATH',
  })

/** `.` and `/` have no name that a copy could get: their contents are copied. */
const nameOf = (path: string): string | null => {
  const name = posix.basename(posix.resolve('/', path))
  return name === '' ? null : name
}

/**
 * The first part of each path in a tar is the source's own name, which only `/` lacks: it becomes another, or goes. Parts such as
 * `..` stay, so that they are refused: resolved here, they could name a file beside the copy. A hard link names its file likewise.
 */
const renamed =
  (name: string | null, source: string) =>
  (header: Headers): Headers => {
    if (nameOf(source) === null) return header
    const place = (path: string): string => {
      const inside = path
        .replace(/^\.?\/+/, '')
        .split('/')
        .slice(1)
        .join('/')
      return [name ?? '', inside].filter(part => part !== '').join('/') || '.'
    }
    const { type, linkname = '' } = header as { readonly type: string | null; readonly linkname?: string }
    return { ...header, name: place(header.name), ...(type === 'link' ? { linkname: place(linkname) } : {}) }
  }

/** `a/.` means what is in `a`, and the container would leave its name out. `a/` follows a link, too. */
const withName = (path: string): string => path.replace(/\/\.$/, '/')

/**
 * Links are copied as links, but nothing is written through one. Whatever the container sends stays in the copy: a folder is
 * unpacked in itself, and a file can't be a second name of another one. Files belong to the user who copies.
 */
export const copyFrom = async (container: Container, from: string, to: string): Promise<void> => {
  const source = { path: from, kind: await kindInContainer(container, from) }
  if (source.kind === null) throw missing(`there is no ${from} in the container`)
  const target = { path: to.endsWith('/') ? to : resolve(to), kind: await kindHere(to) }
  const { folder, name } = landingOf(source, target, { basename, dirname })
  if ((await kindHere(folder)) !== 'folder') throw missing(`there is no folder ${folder}`)
  const isFolder = source.kind === 'folder'
  const root = isFolder && name !== null ? join(folder, name) : folder
  const isNew = root !== folder && (await makeFolder(root))
  const rename = renamed(isFolder ? null : name, from)
  let mode = FOLDER_MODE
  // Its types lack `chown` and `validateSymlinks`.
  const options = {
    map: (header: Headers): Headers => {
      const placed = rename(header)
      if (placed.name === '.') mode = placed.mode
      return placed
    },
    ignore: (_path: string, header?: Headers) => !isFolder && (header?.type as string) === 'link',
    chown: false,
    validateSymlinks: false,
  }
  const tar = await container.copyOut(withName(from))
  await pipeline(tar, extract(root, options)).catch(thrown => {
    if (thrown instanceof Failure) throw thrown
    const message = `${from} cannot be copied to ${folder}`
    throw new Failure('E_INVALID', { message, why: messageOf(thrown) }, { cause: thrown })
  })
  if (isNew) await chmod(root, mode & 0o777 & ~process.umask())
}

const FOLDER_MODE = 0o755

/** One that is there is kept: then false. A link in its place gives way. Nobody else looks into a new one before it has its own mode. */
const makeFolder = async (path: string): Promise<boolean> => {
  const found = await lstat(path).catch(() => null)
  if (found?.isSymbolicLink()) await unlink(path)
  else if (found !== null && !found.isDirectory())
    throw new Failure('E_INVALID', `${path} is a file, so a folder can't be copied there`)
  if (found?.isDirectory()) return false
  await mkdir(path, { mode: 0o700 })
  return true
}

/** Files belong to root in the container, as after `docker cp`. */
export const copyTo = async (container: Container, from: string, to: string): Promise<void> => {
  const source = { path: from, kind: await kindHere(from) }
  if (source.kind === null) throw missing(`there is no ${from} on this machine`)
  const { folder, name } = landingOf(source, { path: to, kind: await kindInContainer(container, to) }, posix)
  const path = resolve(from)
  const rename = renamed(name, path)
  const tar = pack(dirname(path), {
    entries: [basename(path)],
    map: header => ({ ...rename(header), uid: 0, gid: 0 }),
  })
  await container.copyIn(folder, tar as unknown as Readable)
}

const kindHere = async (path: string): Promise<Kind | null> => {
  const found = await lstat(path.endsWith('/') ? `${path}.` : path).catch(thrown => {
    if (['ENOENT', 'ENOTDIR'].includes((thrown as NodeJS.ErrnoException).code ?? '')) return null
    throw thrown
  })
  if (found === null) return null
  return found.isDirectory() ? 'folder' : 'file'
}

/** As the head of the tar tells; the rest is not read. */
const kindInContainer = async (container: Container, path: string): Promise<Kind | null> => {
  const tar = await container.copyOut(withName(path)).catch(thrown => {
    // A missing pod has no path.
    if (thrown instanceof Failure && thrown.code === 'E_NOT_FOUND' && 'path' in thrown.facts) return null
    throw thrown
  })
  if (tar === null) return null
  const reader = readTar()
  tar.on('error', error => reader.destroy(error)).pipe(reader)
  try {
    for await (const entry of reader) return entry.header.type === 'directory' ? 'folder' : 'file'
  } finally {
    tar.destroy()
  }
  return null
}
