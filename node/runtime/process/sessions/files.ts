/**
 * Copies files to and from a process's working directory, as tar archives. That directory is the root of all paths.
 * Nothing outside it is read or written, even through symlinks.
 */
import { lstat, realpath } from 'node:fs/promises'
import { basename, dirname, join, normalize, relative, sep } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract, type Headers, pack } from 'tar-fs'
import { Failure, messageOf } from '../../../diagnostics/errors.ts'
import type { Frame } from '../../session.ts'
import { streamFrames } from '../../sessions/frames.ts'
import { inputBytes } from '../../sessions/input.ts'
import type { Script } from '../../sessions/scripted-session.ts'

/**
 * Names the entries as Docker does: `a/b` and `a/b/` yield `b` with its contents, and `a/b/.` yields only the contents.
 * A symlink is copied as a symlink, unless the path ends with a slash or a dot.
 */
export const archiveScript = async (root: string, path: string): Promise<Script> => {
  const target = within(root, path)
  const isFollowed = target === root || /\/\.?$/.test(path)
  const folder = await insideOf(root, isFollowed ? target : dirname(target), path)
  const entry = isFollowed ? '.' : basename(target)
  const found = await lstat(join(folder, entry)).catch(() => null)
  if (found === null) throw missing(path)
  if (isFollowed && !found.isDirectory()) throw notFolder(path)
  const prefix = isFollowed && target !== root && path.endsWith('/') ? basename(target) : ''
  const map = (header: Headers): Headers => ({ ...header, name: join(prefix, header.name) })
  return async function* (): AsyncGenerator<Frame> {
    // Pipes and devices are skipped.
    const archive = pack(folder, { entries: [entry], map, strict: false })
    try {
      yield* streamFrames('stdout', archive as AsyncIterable<Uint8Array>)
    } catch (thrown) {
      throw new Failure(
        'E_INTERNAL',
        { message: `${path} cannot be copied`, why: messageOf(thrown) },
        { cause: thrown },
      )
    }
    yield { type: 'exit', code: 0 }
  }
}

/** `path` must be an existing directory. Files that were copied before an error remain. */
export const extractScript = async (root: string, path: string): Promise<Script> => {
  const folder = await insideOf(root, within(root, path), path)
  if (!(await lstat(folder)).isDirectory()) throw notFolder(path)
  return async function* (input, signal): AsyncGenerator<Frame> {
    // The files are owned by the daemon's user, like the files that the process creates.
    const options = { chown: false, umask: 0 } as object
    try {
      await pipeline(Readable.from(inputBytes(input)), extract(folder, options), { signal })
    } catch (thrown) {
      if (signal.aborted) return
      throw new Failure(
        'E_INVALID',
        { message: `the archive cannot be copied to ${path}`, why: messageOf(thrown) },
        { cause: thrown },
      )
    }
    yield { type: 'exit', code: 0 }
  }
}

/**
 * Resolves a path below the root. Also accepts an absolute host path inside the root, which is how the command itself
 * sees it.
 */
const within = (root: string, path: string): string => {
  const isOwn = path === root || path.startsWith(`${root}${sep}`)
  return join(root, normalize(`/${isOwn ? relative(root, path) : path}`)).replace(/\/$/, '')
}

/** Returns the real path. Throws E_NOT_FOUND, or E_FORBIDDEN if a symlink points outside the root. */
const insideOf = async (root: string, path: string, requested: string): Promise<string> => {
  const real = await realpath(path).catch(() => null)
  if (real === null) throw missing(requested)
  const realRoot = await realpath(root)
  if (real === realRoot || real.startsWith(`${realRoot}${sep}`)) return real
  throw new Failure(
    'E_FORBIDDEN',
    { message: `${requested} is outside the folder of the pod`, why: 'a symlink points outside it' },
    { facts: { path: requested } },
  )
}

const missing = (path: string): Failure =>
  new Failure('E_NOT_FOUND', `there is no ${path} in the folder of the pod`, { facts: { path } })

const notFolder = (path: string): Failure =>
  new Failure('E_INVALID', `${path} is not a folder`, { facts: { path } })
