/**
 * The host directories behind mounts: volumes, which outlive pods, and per-pod directories on disk or in memory.
 * In-memory directories are on a host tmpfs, and only the daemon's user can read them.
 */
import { createHash } from 'node:crypto'
import { chmod, chown, lstat, mkdir, readdir, readFile, rm, rmdir, statfs, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import type { MountedFile } from '../pod-sandbox.ts'
import type { ContainerKey, PodKey } from '../runtime.ts'
import { swapFiles } from './atomic-files.ts'
import { safeName } from './container-folders.ts'

type Owner = { readonly uid: number; readonly gid: number }

type Content = { readonly files: readonly MountedFile[]; readonly owner: Owner | null }

const TMPFS_MAGIC = 0x01_02_19_94
/** Every container of the pod can write here, whatever its user. The parent directories keep other host users out. */
const SHARED_MODE = 0o777

export const volumeFolder = (directory: string, name: string): string =>
  join(directory, 'volumes', safeName(name))

export type PodDirectories = {
  /** Returns a volume's directory, and creates it if it is missing. An empty volume is chowned to `owner`. */
  volume(name: string, owner: Owner | null): Promise<string>
  /** Returns an empty directory (Kubernetes' emptyDir) that the containers of the pod share. */
  empty(key: PodKey, name: string, isInMemory: boolean): Promise<string>
  /**
   * Writes the files of one mount to memory, replacing those of an earlier run. `isLive` selects the layout for atomic
   * updates.
   */
  files(
    key: ContainerKey,
    position: number,
    content: Content & { readonly isLive?: true | undefined },
  ): Promise<string>
  /** Replaces a mount's files atomically, inside the directory that the running container has mounted. */
  update(key: ContainerKey, position: number, content: Content): Promise<void>
  /** Reads one file of a mount. Throws if it is missing. */
  read(key: ContainerKey, position: number, name: string): Promise<string>
  /** Removes the files of a container. */
  forget(key: ContainerKey): Promise<void>
  close(key: PodKey): Promise<void>
  /** The IDs of the pods that still have directories. */
  pods(): Promise<readonly string[]>
}

/**
 * Records the tmpfs path, so that wiping the data directory can remove it too. It is not a symlink, which a copy of the
 * directory would follow.
 */
const MEMORY_FILE = '.memory'

/** `memoryBases` lists the candidate tmpfs paths in order of preference. `findVolume` returns a volume's directory. */
export const createPodDirectories = (
  directory: string,
  {
    memoryBases = defaultMemoryBases,
    findVolume = async (name: string) => volumeFolder(directory, name),
  }: { memoryBases?: () => readonly string[]; findVolume?: (name: string) => Promise<string> } = {},
): PodDirectories => {
  const onDisk = (key: PodKey): string => join(directory, 'shared', safeName(key.pod))
  const ownName = `tutti-${createHash('sha256').update(directory).digest('hex').slice(0, 16)}`
  const inMemory = (base: string, key: PodKey): string => join(base, ownName, safeName(key.pod))

  const recordTmpfs = async (path: string): Promise<void> => {
    const file = join(directory, 'shared', MEMORY_FILE)
    if ((await readFile(file, 'utf8').catch(() => null)) === path) return
    await mkdir(join(directory, 'shared'), { recursive: true, mode: 0o700 })
    await writeFile(file, path, { mode: 0o600 })
  }

  const memoryOf = async (key: PodKey): Promise<string> => {
    for (const base of memoryBases()) {
      if (!(await isTmpfs(base))) continue
      const top = join(base, ownName)
      const isCreated = await mkdir(top, { recursive: true, mode: 0o700 }).then(
        () => true,
        () => false,
      )
      // In a world-writable directory, another user may have created the path first.
      if (!isCreated || !(await isPrivate(top))) continue
      // If `directory` is itself on the tmpfs, nothing would ever remove the marker file.
      if (!directory.startsWith(`${base}/`)) await recordTmpfs(top)
      return inMemory(base, key)
    }
    throw new Failure('E_COMMAND_INVALID', {
      message: 'This node has no tmpfs for in-memory files.',
      why: `none of ${memoryBases().join(', ')} is a tmpfs that the node may write to`,
      try: 'mount a tmpfs on /dev/shm',
    })
  }

  const filesOf = async (key: ContainerKey, position: number): Promise<string> =>
    join(await memoryOf(key), `files-${safeName(key.container)}`, String(position))

  return {
    async volume(name, owner) {
      const folder = await findVolume(name)
      await mkdir(folder, { recursive: true, mode: 0o755 })
      if (owner !== null && (await readdir(folder)).length === 0) await chown(folder, owner.uid, owner.gid)
      return folder
    },
    async empty(key, name, isInMemory) {
      const folder = join(isInMemory ? await memoryOf(key) : onDisk(key), `empty-${safeName(name)}`)
      const created = await mkdir(folder, { recursive: true, mode: 0o700 })
      if (created !== undefined) await chmod(folder, SHARED_MODE)
      return folder
    },
    async files(key, position, content) {
      const folder = await filesOf(key, position)
      await removeAll(folder)
      await mkdir(folder, { recursive: true, mode: 0o700 })
      await (content.isLive ? swapIn(folder, content) : writeFiles(folder, content))
      await chmod(folder, 0o555)
      return folder
    },
    async update(key, position, content) {
      const folder = await filesOf(key, position)
      // Only root can write to a read-only directory.
      if (process.getuid?.() === 0) return swapIn(folder, content)
      await chmod(folder, 0o755)
      await swapIn(folder, content).finally(() => chmod(folder, 0o555))
    },
    read: async (key, position, name) => readFile(join(await filesOf(key, position), safeFile(name)), 'utf8'),
    async forget(key) {
      for (const base of memoryBases())
        await removeAll(join(inMemory(base, key), `files-${safeName(key.container)}`))
    },
    async close(key) {
      await removeAll(onDisk(key))
      for (const base of memoryBases()) {
        await removeAll(inMemory(base, key))
        // Succeeds only if no other pod has files in the directory.
        await rmdir(join(base, ownName)).catch(() => undefined)
      }
    },
    async pods() {
      const roots = [join(directory, 'shared'), ...memoryBases().map(base => join(base, ownName))]
      const names = await Promise.all(roots.map(root => readdir(root).catch(() => [])))
      return [...new Set(names.flat())].filter(name => name !== MEMORY_FILE).map(decodeURIComponent)
    },
  }
}

const writeFiles = async (folder: string, { files, owner }: Content): Promise<void> => {
  for (const { name, bytes, mode } of files) {
    const path = join(folder, safeFile(name))
    await mkdir(dirname(path), { recursive: true, mode: 0o755 })
    await writeFile(path, bytes, { mode: 0o600 })
    await chmod(path, mode)
    if (owner !== null) await chown(path, owner.uid, owner.gid)
  }
}

const swapIn = (folder: string, content: Content): Promise<void> =>
  swapFiles(folder, content.files, version => writeFiles(version, content))

/** In order of preference. The choice can change after a new login, so closing a pod cleans all of them. */
const defaultMemoryBases = (): readonly string[] => {
  const uid = process.getuid?.() ?? 0
  return uid === 0 ? ['/run', '/dev/shm'] : [`/run/user/${uid}`, '/dev/shm']
}

const isTmpfs = async (path: string): Promise<boolean> =>
  (await statfs(path).catch(() => null))?.type === TMPFS_MAGIC

const isPrivate = async (path: string): Promise<boolean> => {
  const found = await lstat(path)
  return found.isDirectory() && found.uid === process.getuid?.() && (found.mode & 0o077) === 0
}

/** Validates a relative file name, which may include subdirectories. */
const safeFile = (name: string): string => {
  const parts = name.split('/')
  if (parts.every(part => !['', '.', '..'].includes(part)) && !name.includes('\0')) return name
  throw new Failure('E_COMMAND_INVALID', `${JSON.stringify(name)} is not a valid file name.`)
}

/** Only root can delete from a read-only directory, so on failure this makes the directories writable and retries. */
const removeAll = async (folder: string): Promise<void> => {
  const remove = () => rm(folder, { recursive: true, force: true, maxRetries: 3 })
  try {
    await remove()
  } catch {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true })
    const folders = entries
      .filter(entry => entry.isDirectory())
      .map(entry => join(entry.parentPath, entry.name))
    for (const path of [folder, ...folders]) await chmod(path, 0o700)
    await remove()
  }
}
