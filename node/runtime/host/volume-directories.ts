/**
 * Implements `VolumeDirectories` for volumes that are directories on this host. Sides are `ROOT/VOLUME/LABEL`. They are
 * on the file system of the volumes, so that activation is two renames.
 */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, open, opendir, rename, rmdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { conflict, hasCode, invalid } from '../../diagnostics/errors.ts'
import { createKeyedLock } from '../keyed-lock.ts'
import type { VolumeDirectories, VolumeSide, VolumeUsers } from '../pod-sandbox.ts'
import { readFolder, safeName } from './container-folders.ts'

const LABEL = /^[A-Za-z0-9][\w.-]{0,199}$/
/** Sides are renamed into this directory before they are deleted. `safeName` escapes leading dots. */
const TRASH = '.trash'
/** The pause totals of the least recently paused pods are evicted beyond this. */
const PAUSED_PODS_MAX = 1_024

export type DirectoryDeps = {
  /** Returns the parent of all sides. Throws E_INVALID if the daemon cannot reach the files of volumes. */
  findRoot(): Promise<string>
  readonly live: VolumeDirectories['live']
  readonly listUsers: VolumeUsers['list']
  beforeActivation?(name: string): Promise<void>
}

const run = promisify(execFile)

export const createVolumeDirectories = (deps: DirectoryDeps): VolumeDirectories => {
  const { findRoot, live, listUsers } = deps
  const { withLock } = createKeyedLock({ concurrencyMax: 1 })

  const pathOf = async (name: string, label: string): Promise<string> => {
    if (!LABEL.test(label))
      throw invalid(`${JSON.stringify(label)} is not a valid label for a copy of a volume`)
    return join(await findRoot(), safeName(name), label)
  }

  const activate = async (name: string, label: string, previousLabel: string): Promise<void> => {
    const [side, previous] = [await pathOf(name, label), await pathOf(name, previousLabel)]
    if (!(await exists(side))) return
    const path = await live(name)
    if ((await stat(dirname(path))).dev !== (await stat(side)).dev)
      throw invalid({
        message: `the files of volume ${name} cannot be replaced on this node`,
        why: `${path} and ${side} are on different file systems`,
        try: 'mount the disk at the parent of both directories',
      })
    await run('sync', ['-f', side])
    await deps.beforeActivation?.(name)
    await assertUnused({ list: listUsers }, name, path)
    if (await hasFiles(path)) {
      if (await hasFiles(previous))
        throw conflict({
          message: `the files of volume ${name} cannot be replaced`,
          why: `${previous} already holds earlier files`,
        })
      await rename(path, previous)
      await syncDirectories(previous, path)
    }
    // Replaces an empty directory, and fails rather than replace files.
    await rename(side, path)
    await syncDirectories(path, side)
  }

  /** Also deletes what an interrupted removal has left. */
  const emptyTrash = (trash: string): Promise<void> =>
    withLock(trash, async () => {
      for (const entry of await readFolder(trash)) {
        const path = join(trash, entry)
        // Without root, a read-only directory blocks the deletion of its files.
        if (process.getuid?.() !== 0) await run('chmod', ['-R', 'u+rwX', path]).catch(() => undefined)
        await run('rm', ['-rf', path])
      }
    })

  return {
    live,
    check: async () => void (await findRoot()),
    users: { list: listUsers, ...createPauseTotals() },
    side: (name, label) =>
      withLock(name, async () => {
        const path = await pathOf(name, label)
        // Private, because a side has the setuid programs and the devices of its volume.
        await mkdir(dirname(path), { recursive: true, mode: 0o700 })
        await mkdir(path, { recursive: true, mode: 0o755 })
        return path
      }),
    async sides() {
      const root = await findRoot().catch(thrown =>
        hasCode(thrown, 'E_INVALID') ? null : Promise.reject(thrown),
      )
      if (root === null) return []
      const sides: VolumeSide[] = []
      for (const folder of (await readFolder(root)).filter(folder => folder !== TRASH))
        for (const label of (await readFolder(join(root, folder))).filter(label => LABEL.test(label)))
          sides.push({ name: decodeURIComponent(folder), label, path: join(root, folder, label) })
      return sides
    },
    activate: (name, label, previous) => withLock(name, () => activate(name, label, previous.label)),
    flushSide: async (name, label) => void (await run('sync', ['-f', await pathOf(name, label)])),
    renameSide: (name, label, to) =>
      withLock(name, async () => {
        const path = await pathOf(name, to)
        await rename(await pathOf(name, label), path)
        await syncDirectories(path)
      }),
    async removeSide(name, label) {
      const trash = join(await findRoot(), TRASH)
      await withLock(name, async () => {
        const path = await pathOf(name, label)
        if (!(await exists(path))) return
        await mkdir(trash, { recursive: true, mode: 0o700 })
        await rename(path, join(trash, randomUUID()))
        await syncDirectories(path)
        // Fails while the volume has other sides.
        await rmdir(dirname(path)).catch(() => undefined)
      })
      if (existsSync(trash)) await emptyTrash(trash)
    },
  }
}

/** Throws E_CONFLICT if a container runs with the volume. */
export const assertUnused = async (
  users: Pick<VolumeUsers, 'list'>,
  name: string,
  path: string,
): Promise<void> => {
  if ((await users.list([{ name, path }])).length === 0) return
  throw conflict({
    message: `the files of volume ${name} cannot be replaced`,
    why: 'a container that mounts the volume is running',
    try: 'stop the pods that use the volume',
  })
}

const createPauseTotals = (): Omit<VolumeUsers, 'list'> => {
  const totals = new Map<string, { readonly endedMs: number; readonly sinceMs: number | null }>()
  const pausedMs = (pod: string): number => {
    const { endedMs = 0, sinceMs = null } = totals.get(pod) ?? {}
    return endedMs + (sinceMs === null ? 0 : performance.now() - sinceMs)
  }
  return {
    pausedMs,
    notePaused(pod, isPaused) {
      const endedMs = pausedMs(pod)
      totals.delete(pod)
      totals.set(pod, { endedMs, sinceMs: isPaused ? performance.now() : null })
      const [oldest = pod] = totals.keys()
      if (totals.size > PAUSED_PODS_MAX) totals.delete(oldest)
    },
  }
}

/** Any error but ENOENT is thrown, because an unreadable directory may hold data. */
const orMissing = (thrown: NodeJS.ErrnoException): null => {
  if (thrown.code === 'ENOENT') return null
  throw thrown
}

const exists = async (path: string): Promise<boolean> => (await stat(path).catch(orMissing)) !== null

const hasFiles = async (path: string): Promise<boolean> => {
  const directory = await opendir(path).catch(orMissing)
  if (directory === null) return false
  return (await directory.read().finally(() => directory.close())) !== null
}

/** Makes the directory entries of `paths` durable. */
const syncDirectories = async (...paths: readonly string[]): Promise<void> => {
  for (const path of paths) {
    const directory = await open(dirname(path), 'r')
    await directory.sync().finally(() => directory.close())
  }
}
