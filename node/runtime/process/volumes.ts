/** Volumes as directories below `volumes/` in the node's data directory. They come and go as a tar. */
import { execFile } from 'node:child_process'
import { chmod, chown, mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import { join, normalize } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract, type Headers, pack } from 'tar-fs'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { volumeFolder } from '../host/pod-directories.ts'
import type { VolumeStore } from '../pod-sandbox.ts'

const MEASURE_DEADLINE_MS = 10_000
/** Names of volumes have their first dots written otherwise, so none begins like these. */
const NEW = '.new-'
const OLD = '.old-'

export const createVolumeStore = (directory: string): VolumeStore => {
  const top = join(directory, 'volumes')
  const folderOf = (name: string): string => volumeFolder(directory, name)
  const beside = (prefix: string, name: string): string => join(top, `${prefix}${encodeURIComponent(name)}`)

  /** After a crash between the two renames of `write`, the former files are the volume. */
  const settle = async (name: string): Promise<void> => {
    const former = beside(OLD, name)
    if ((await exists(former)) && !(await exists(folderOf(name)))) await rename(former, folderOf(name))
  }

  return {
    async list({ isQuick } = { isQuick: false }) {
      const names = await readdir(top).catch(() => [])
      for (const name of names)
        if (name.startsWith(OLD)) await settle(decodeURIComponent(name.slice(OLD.length)))
      const folders = (await readdir(top).catch(() => [])).filter(name => !name.startsWith('.'))
      return Promise.all(
        folders.map(async folder => ({
          name: decodeURIComponent(folder),
          bytes: isQuick ? null : await measure(join(top, folder)),
          path: join(top, folder),
        })),
      )
    },
    async create(name) {
      await settle(name)
      await mkdir(folderOf(name), { recursive: true, mode: 0o755 })
    },
    async remove(name) {
      for (const folder of [beside(NEW, name), beside(OLD, name), folderOf(name)])
        await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    },
    async *read(name) {
      await settle(name)
      const folder = folderOf(name)
      if (!(await exists(folder)))
        throw new Failure('E_NOT_FOUND', `there is no volume ${name} on this node`, { facts: { name } })
      // Sockets and pipes are left out: their programs make them anew.
      yield* pack(folder, { strict: false }) as AsyncIterable<Uint8Array>
    },
    async write(name, tar) {
      await settle(name)
      const [folder, fresh, former] = [folderOf(name), beside(NEW, name), beside(OLD, name)]
      for (const rest of [fresh, former]) await rm(rest, { recursive: true, force: true })
      await mkdir(fresh, { recursive: true, mode: 0o755 })
      try {
        await unpack(tar, fresh)
      } catch (thrown) {
        await rm(fresh, { recursive: true, force: true })
        if (thrown instanceof Failure) throw thrown
        const text = { message: `the files of volume ${name} cannot be written`, why: messageOf(thrown) }
        throw new Failure('E_INVALID', text, { cause: thrown })
      }
      if (await exists(folder)) await rename(folder, former)
      await rename(fresh, folder)
      await rm(former, { recursive: true, force: true })
    },
  }
}

const unpack = async (tar: AsyncIterable<Uint8Array>, folder: string): Promise<void> => {
  let top: Headers | null = null
  const map = (header: Headers): Headers => {
    if (normalize(`${header.name}/`) === './') top = header
    return header
  }
  // Links may point anywhere, but nothing is written through them.
  const options = { umask: 0, validateSymlinks: false, map } as object
  await pipeline(Readable.from(tar), extract(folder, options))
  // The package leaves the folder itself as it is, but databases insist on theirs.
  if (top === null) return
  const { uid, gid, mode } = top as Headers
  if (process.getuid?.() === 0) await chown(folder, uid ?? 0, gid ?? 0)
  if (mode !== undefined) await chmod(folder, mode & 0o777)
}

const exists = async (path: string): Promise<boolean> => (await stat(path).catch(() => null)) !== null

/** 0: there are no files. Null when it takes too long to know. */
const measure = async (folder: string): Promise<number | null> => {
  const files = await readdir(folder).catch(() => [])
  if (files.length === 0) return 0
  return new Promise(done => {
    execFile('du', ['-sk', folder], { timeout: MEASURE_DEADLINE_MS }, (_, stdout) => {
      const kibibytes = Number.parseInt(stdout, 10)
      // Some file systems keep small files beside their names, where they take no space.
      done(Number.isNaN(kibibytes) ? null : Math.max(1, kibibytes * 1_024))
    })
  })
}
