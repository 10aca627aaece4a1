/**
 * Volumes as directories below `volumes/` in the node's data directory. They are imported and exported as tar archives.
 */
import { execFile } from 'node:child_process'
import { chmod, chown, mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import { join, normalize } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract, type Headers, pack } from 'tar-fs'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { readFolder } from '../host/container-folders.ts'
import { volumeFolder } from '../host/pod-directories.ts'
import { createVolumeDirectories } from '../host/volume-directories.ts'
import type { VolumeStore, VolumeUsers } from '../pod-sandbox.ts'

const MEASURE_DEADLINE_MS = 10_000
/** Leading dots in volume names are escaped, so these prefixes cannot collide with a volume. */
const NEW = '.new-'
const OLD = '.old-'
const SIDES = '.sides'

export const createVolumeStore = (
  directory: string,
  listUsers: VolumeUsers['list'] = async () => [],
): VolumeStore => {
  const top = join(directory, 'volumes')
  const folderOf = (name: string): string => volumeFolder(directory, name)
  const beside = (prefix: string, name: string): string => join(top, `${prefix}${encodeURIComponent(name)}`)

  /** Recovers from a crash between the two renames of `write`, by restoring the old files. */
  const recover = async (name: string): Promise<void> => {
    const old = beside(OLD, name)
    if ((await exists(old)) && !(await exists(folderOf(name)))) await rename(old, folderOf(name))
  }

  const live = async (name: string): Promise<string> => {
    await recover(name)
    await mkdir(folderOf(name), { recursive: true, mode: 0o755 })
    return folderOf(name)
  }

  return {
    directories: createVolumeDirectories({ findRoot: async () => join(top, SIDES), live, listUsers }),
    async list({ isQuick } = { isQuick: false }) {
      const names = await readFolder(top)
      for (const name of names)
        if (name.startsWith(OLD)) await recover(decodeURIComponent(name.slice(OLD.length)))
      const folders = (await readFolder(top)).filter(name => !name.startsWith('.'))
      return Promise.all(
        folders.map(async folder => ({
          name: decodeURIComponent(folder),
          bytes: isQuick ? null : await measure(join(top, folder)),
          path: join(top, folder),
        })),
      )
    },
    async create(name) {
      await live(name)
    },
    async remove(name) {
      for (const folder of [beside(NEW, name), beside(OLD, name), folderOf(name)])
        await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    },
    async *read(name) {
      await recover(name)
      const folder = folderOf(name)
      if (!(await exists(folder)))
        throw new Failure('E_NOT_FOUND', `there is no volume ${name} on this node`, { facts: { name } })
      // Sockets and pipes are skipped, because their programs recreate them.
      yield* pack(folder, { strict: false }) as AsyncIterable<Uint8Array>
    },
    async write(name, tar) {
      await recover(name)
      const [folder, fresh, old] = [folderOf(name), beside(NEW, name), beside(OLD, name)]
      for (const rest of [fresh, old]) await rm(rest, { recursive: true, force: true })
      await mkdir(fresh, { recursive: true, mode: 0o755 })
      try {
        await unpack(tar, fresh)
      } catch (thrown) {
        await rm(fresh, { recursive: true, force: true })
        if (thrown instanceof Failure) throw thrown
        const text = { message: `the files of volume ${name} cannot be written`, why: messageOf(thrown) }
        throw new Failure('E_INVALID', text, { cause: thrown })
      }
      if (await exists(folder)) await rename(folder, old)
      await rename(fresh, folder)
      await rm(old, { recursive: true, force: true })
    },
  }
}

const unpack = async (tar: AsyncIterable<Uint8Array>, folder: string): Promise<void> => {
  let top: Headers | null = null
  const map = (header: Headers): Headers => {
    if (normalize(`${header.name}/`) === './') top = header
    return header
  }
  // Symlinks may point anywhere, but nothing is written through them.
  const options = { umask: 0, validateSymlinks: false, map } as object
  await pipeline(Readable.from(tar), extract(folder, options))
  // tar-fs does not apply the root directory's owner and mode, but databases check those of their data directory.
  if (top === null) return
  const { uid, gid, mode } = top as Headers
  if (process.getuid?.() === 0) await chown(folder, uid ?? 0, gid ?? 0)
  if (mode !== undefined) await chmod(folder, mode & 0o777)
}

const exists = async (path: string): Promise<boolean> => (await stat(path).catch(() => null)) !== null

/** Returns 0 for an empty volume, and null if measuring times out. */
const measure = async (folder: string): Promise<number | null> => {
  const files = await readdir(folder).catch(() => [])
  if (files.length === 0) return 0
  return new Promise(done => {
    execFile('du', ['-sk', folder], { timeout: MEASURE_DEADLINE_MS }, (_, stdout) => {
      const kibibytes = Number.parseInt(stdout, 10)
      // Some file systems store small files inline, where they use no blocks. A non-empty volume still reports at least
      // 1 byte.
      done(Number.isNaN(kibibytes) ? null : Math.max(1, kibibytes * 1_024))
    })
  })
}
