/**
 * restic's cache of indexes and directory trees, with one directory for each repository. restic does not limit its
 * size, so the least recently used directories are evicted. A missing cache only makes the next run slower.
 */
import { mkdir, readdir, rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'

const CACHE_BYTES_MAX = 512 * 1024 * 1024

export type ResticCache = {
  /** The directory is not evicted before `release`. */
  acquire(name: string): Promise<{ readonly path: string; release(): Promise<void> }>
}

export const createResticCache = (root: string, clock: Clock, bytesMax = CACHE_BYTES_MAX): ResticCache => {
  const users = new Map<string, number>()
  const sizes = new Map<string, number>()
  let evicting: Promise<void> = Promise.resolve()

  const evict = async (): Promise<void> => {
    const entries = []
    for (const name of await readdir(root)) {
      const path = join(root, name)
      if (!sizes.has(name)) sizes.set(name, await measure(path))
      entries.push({ name, path, usedMs: (await stat(path)).mtimeMs })
    }
    let bytes = 0
    for (const { name, path } of entries.sort((a, b) => b.usedMs - a.usedMs)) {
      const size = sizes.get(name) ?? 0
      if (bytes + size <= bytesMax || users.has(name)) bytes += size
      else {
        await rm(path, { recursive: true, force: true })
        sizes.delete(name)
      }
    }
  }

  return {
    async acquire(name) {
      const path = join(root, name)
      users.set(name, (users.get(name) ?? 0) + 1)
      await evicting
      await mkdir(path, { recursive: true, mode: 0o700 })
      await utimes(path, clock.wallMs() / 1_000, clock.wallMs() / 1_000)
      const release = (): Promise<void> => {
        const count = (users.get(name) ?? 1) - 1
        if (count === 0) users.delete(name)
        else users.set(name, count)
        sizes.delete(name)
        // A file may vanish while it is measured. The next release evicts again.
        evicting = evicting.then(evict).catch(() => undefined)
        return evicting
      }
      return { path, release }
    },
  }
}

const measure = async (path: string): Promise<number> => {
  let bytes = 0
  for (const entry of await readdir(path, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) bytes += (await stat(join(entry.parentPath, entry.name))).size
  return bytes
}
