/** Prepares the host paths that mounts expose: creates a missing source, and confines a subpath to its root. */
import { lstat, mkdir, realpath, stat, writeFile } from 'node:fs/promises'
import { dirname, join, normalize, sep } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import type { RunMount } from '../pod-sandbox.ts'

export const isBelow = (path: string, folder: string): boolean =>
  path.startsWith(folder === sep ? sep : `${folder}${sep}`)

export const idsOf = (user: string) => {
  const [uid = Number.NaN, gid = uid] = user.split(':').map(Number)
  if (Number.isInteger(uid) && Number.isInteger(gid)) return { uid, gid }
  throw new Failure(
    'E_COMMAND_INVALID',
    `${user} is not a valid file owner: use numeric IDs, such as 1000:1000.`,
  )
}

/**
 * Creates the path only if it is missing. An existing path keeps its type, so `/etc/nginx.conf` stays a file even if
 * `type` is `directory`.
 */
export const ensurePath = async (path: string, type: 'file' | 'directory'): Promise<void> => {
  if ((await stat(path).catch(() => null)) !== null) return
  await mkdir(type === 'file' ? dirname(path) : path, { recursive: true })
  if (type === 'file') await writeFile(path, '', { flag: 'a' })
}

/** Resolves a mount's subpath inside `root`. A missing subpath is created as a directory. */
export const within = async (root: string, { subPath = '', path, source }: RunMount): Promise<string> => {
  const full = join(root, normalize(`/${subPath}`))
  const escapes = new Failure('E_COMMAND_INVALID', {
    message: `The mount at ${path} cannot show ${subPath}.`,
    why: 'a symlink points outside the volume',
  })
  for (let known = full; ; known = dirname(known)) {
    const real = await realpath(known).catch(() => null)
    if (real === null) {
      // Rejects a dangling symlink, because creating the missing path would follow it.
      if ((await lstat(known).catch(() => null)) !== null) throw escapes
      continue
    }
    if (real !== root && !isBelow(real, root)) throw escapes
    if (known === full) return real
    if (source.type === 'files')
      throw new Failure('E_COMMAND_INVALID', `There is no file ${subPath} for the mount at ${path}.`)
    const missing = join(real, full.slice(known.length))
    await mkdir(missing, { recursive: true })
    return missing
  }
}
