/** The folder of each container on this machine: `pods/POD/CONTAINER` below a base directory. */
import { readdir, readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerKey, PodKey } from '../runtime.ts'

/** Escapes a name to prevent path traversal, even though IDs come from the trusted Raft log. */
export const safeName = (name: string): string =>
  encodeURIComponent(name).replace(/^\.+/, dots => '%2E'.repeat(dots.length))

export const podFolderOf = (directory: string, { pod }: Pick<PodKey, 'pod'>): string =>
  join(directory, 'pods', safeName(pod))

export const folderOf = (directory: string, key: ContainerKey): string =>
  join(podFolderOf(directory, key), safeName(key.container))

/** Lists the directories of all containers, running or exited. */
export const listFolders = async (directory: string): Promise<string[]> => {
  const pods = join(directory, 'pods')
  const folders: string[] = []
  for (const pod of await readFolder(pods))
    for (const container of await readFolder(join(pods, pod))) folders.push(join(pods, pod, container))
  return folders
}

/** Also removes the pod's directory, if this was its last container. */
export const removeFolder = async (folder: string): Promise<void> => {
  await rm(folder, { recursive: true, force: true, maxRetries: 3 })
  await rmdir(dirname(folder)).catch(() => undefined)
}

/**
 * Treats a missing path as empty. Any other error throws, because the container's process may be running and must not
 * be started twice.
 */
const unlessAbsent =
  <T>(path: string, empty: T) =>
  (thrown: NodeJS.ErrnoException): T => {
    if (thrown.code === 'ENOENT' || thrown.code === 'ENOTDIR') return empty
    throw new Failure(
      'E_RUNTIME_UNAVAILABLE',
      { message: `${path} cannot be read.`, why: messageOf(thrown) },
      { cause: thrown },
    )
  }

export const readText = (path: string): Promise<string> =>
  readFile(path, 'utf8').catch(unlessAbsent(path, ''))

export const readFolder = (path: string): Promise<string[]> =>
  readdir(path).catch(unlessAbsent<string[]>(path, []))
