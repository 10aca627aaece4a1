/** The folder of each container on this machine: `pods/POD/CONTAINER` below a base directory. */
import { readdir, readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerKey, PodKey } from '../runtime.ts'

/** Ids come from the log, yet a name must never climb out of its folder. */
export const safeName = (name: string): string =>
  encodeURIComponent(name).replace(/^\.+/, dots => '%2E'.repeat(dots.length))

export const podFolderOf = (directory: string, { pod }: Pick<PodKey, 'pod'>): string =>
  join(directory, 'pods', safeName(pod))

export const folderOf = (directory: string, key: ContainerKey): string =>
  join(podFolderOf(directory, key), safeName(key.container))

/** All folders that hold, or held, a process. */
export const listFolders = async (directory: string): Promise<string[]> => {
  const pods = join(directory, 'pods')
  const folders: string[] = []
  for (const pod of await readFolder(pods))
    for (const container of await readFolder(join(pods, pod))) folders.push(join(pods, pod, container))
  return folders
}

/** The pod's own folder goes with the last container's. */
export const removeFolder = async (folder: string): Promise<void> => {
  await rm(folder, { recursive: true, force: true, maxRetries: 3 })
  await rmdir(dirname(folder)).catch(() => undefined)
}

/** What is not there is empty. What cannot be read says nothing: its process may run, and must not be started twice. */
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
