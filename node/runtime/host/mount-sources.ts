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
  throw new Failure('E_COMMAND_INVALID', `${user} is no owner for files: give numbers, as 1000:1000.`)
}

/** Only when it is missing: `/etc/nginx.conf:/etc/nginx.conf` is a file, whatever would have been made. */
export const make = async (path: string, type: 'file' | 'directory'): Promise<void> => {
  if ((await stat(path).catch(() => null)) !== null) return
  await mkdir(type === 'file' ? dirname(path) : path, { recursive: true })
  if (type === 'file') await writeFile(path, '', { flag: 'a' })
}

/** The path inside the source; a missing one becomes a directory. */
export const within = async (root: string, { subPath = '', path, source }: RunMount): Promise<string> => {
  const wanted = join(root, normalize(`/${subPath}`))
  const leaves = new Failure('E_COMMAND_INVALID', {
    message: `The mount at ${path} cannot show ${subPath}.`,
    why: 'a link leads out of the volume',
  })
  for (let known = wanted; ; known = dirname(known)) {
    const real = await realpath(known).catch(() => null)
    if (real === null) {
      // A link to nowhere would be followed by whoever makes its target.
      if ((await lstat(known).catch(() => null)) !== null) throw leaves
      continue
    }
    if (real !== root && !isBelow(real, root)) throw leaves
    if (known === wanted) return real
    if (source.type === 'files')
      throw new Failure('E_COMMAND_INVALID', `There is no file ${subPath} for the mount at ${path}.`)
    const missing = join(real, wanted.slice(known.length))
    await mkdir(missing, { recursive: true })
    return missing
  }
}
