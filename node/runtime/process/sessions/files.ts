/**
 * Copies files out of the folder of a process and into it, as tar. The folder is the root of all paths. Nothing outside it is
 * read or written, whatever links there are.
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
import type { Play } from '../../sessions/scripted-session.ts'

/**
 * Names as Docker gives them: `a/b` and `a/b/` give `b` and what is in it, `a/b/.` only what is in it. A link is copied as a
 * link, unless the path ends with a slash or a dot.
 */
export const playArchive = async (root: string, path: string): Promise<Play> => {
  const wanted = within(root, path)
  const isFollowed = wanted === root || /\/\.?$/.test(path)
  const folder = await insideOf(root, isFollowed ? wanted : dirname(wanted), path)
  const entry = isFollowed ? '.' : basename(wanted)
  const found = await lstat(join(folder, entry)).catch(() => null)
  if (found === null) throw missing(path)
  if (isFollowed && !found.isDirectory()) throw notFolder(path)
  const prefix = isFollowed && wanted !== root && path.endsWith('/') ? basename(wanted) : ''
  const map = (header: Headers): Headers => ({ ...header, name: join(prefix, header.name) })
  return async function* (): AsyncGenerator<Frame> {
    // Pipes and devices are left out.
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

/** The path is a folder that exists. Files that were copied before an error stay. */
export const playExtract = async (root: string, path: string): Promise<Play> => {
  const folder = await insideOf(root, within(root, path), path)
  if (!(await lstat(folder)).isDirectory()) throw notFolder(path)
  return async function* (input, signal): AsyncGenerator<Frame> {
    // The owner is the node's user, as of all that the process makes.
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

/** A path as a command in the folder sees it, too: absolute ones of the machine may name the folder. */
const within = (root: string, path: string): string => {
  const isOwn = path === root || path.startsWith(`${root}${sep}`)
  return join(root, normalize(`/${isOwn ? relative(root, path) : path}`)).replace(/\/$/, '')
}

/** The real path. Throws E_NOT_FOUND, and E_FORBIDDEN for one that links have led out of the root. */
const insideOf = async (root: string, path: string, asked: string): Promise<string> => {
  const real = await realpath(path).catch(() => null)
  if (real === null) throw missing(asked)
  const realRoot = await realpath(root)
  if (real === realRoot || real.startsWith(`${realRoot}${sep}`)) return real
  throw new Failure(
    'E_FORBIDDEN',
    { message: `${asked} is outside the folder of the pod`, why: 'a link leads out of it' },
    { facts: { path: asked } },
  )
}

const missing = (path: string): Failure =>
  new Failure('E_NOT_FOUND', `there is no ${path} in the folder of the pod`, { facts: { path } })

const notFolder = (path: string): Failure =>
  new Failure('E_INVALID', `${path} is not a folder`, { facts: { path } })
