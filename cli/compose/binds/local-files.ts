/** Reads the file or folder behind a bind mount, if it is small enough to be stored in the cluster. */
import { lstatSync, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../../../node/diagnostics/errors.ts'
import { isWithin } from '../workload-form.ts'

/** In base64, a file must fit into one request of 1 MiB. */
export const FILE_BYTES_MAX = 700 * 1024
/** Every node keeps all configs in memory. */
const FOLDER_BYTES_MAX = 4 * 1024 * 1024
/** Files and subfolders. It also ends a cycle of symbolic links. */
const ENTRIES_MAX = 500

export type LocalFile = {
  /** Below the folder, with `/`. */
  readonly name: string
  readonly bytes: Buffer
  readonly mode: number
}

export type LocalContent =
  | { readonly type: 'missing' }
  | { readonly type: 'file'; readonly file: LocalFile }
  | {
      readonly type: 'folder'
      /** Sorted by name. */
      readonly files: readonly LocalFile[]
      readonly emptyFolders: readonly string[]
      /** Sockets, and symbolic links that lead out of the folder or nowhere. */
      readonly skipped: readonly string[]
    }
  /** `why` is a clause. */
  | { readonly type: 'unfit'; readonly isFolder: boolean; readonly why: string }

const readFile = (path: string, name: string, { size, mode }: Stats): LocalFile => {
  if (size > FILE_BYTES_MAX) throw new Error(`${path} is larger than ${FILE_BYTES_MAX / 1024} KiB`)
  // Write permissions of group and others depend on the umask of a checkout, and must not replace pods.
  return { name, bytes: readFileSync(path), mode: mode & 0o755 }
}

/** Null: the link leads nowhere, or out of `root`, where a container would not find this machine's files either. */
const followLink = (path: string, root: string): Stats | null => {
  try {
    const target = realpathSync(path)
    return isWithin(target, root) && !isWithin(path, target) ? statSync(target) : null
  } catch {
    return null
  }
}

const readFolder = (root: string): LocalContent => {
  const files: LocalFile[] = []
  const emptyFolders: string[] = []
  const skipped: string[] = []
  let entryCount = 0
  let bytes = 0
  const visit = (folder: string): void => {
    const entries = readdirSync(join(root, folder)).filter(entry => entry !== '.git')
    if (entries.length === 0 && folder !== '') emptyFolders.push(folder)
    for (const entry of entries.sort()) {
      if (++entryCount > ENTRIES_MAX) throw new Error(`it has more than ${ENTRIES_MAX} files and folders`)
      const name = folder === '' ? entry : `${folder}/${entry}`
      const path = join(root, name)
      const own = lstatSync(path)
      const stats = own.isSymbolicLink() ? followLink(path, root) : own
      if (stats?.isDirectory()) visit(name)
      else if (stats?.isFile()) {
        bytes += stats.size
        if (bytes > FOLDER_BYTES_MAX) throw new Error(`it is larger than ${FOLDER_BYTES_MAX / 2 ** 20} MiB`)
        files.push(readFile(path, name, stats))
      } else skipped.push(name)
    }
  }
  visit('')
  return { type: 'folder', files, emptyFolders, skipped }
}

/** A `source` that is a symbolic link is followed, as Docker does. */
export const readLocalContent = (source: string): LocalContent => {
  let isFolder = false
  try {
    const stats = statSync(source, { throwIfNoEntry: false })
    if (stats === undefined) return { type: 'missing' }
    isFolder = stats.isDirectory()
    if (isFolder) return readFolder(realpathSync(source))
    if (!stats.isFile()) return { type: 'unfit', isFolder, why: 'it is a socket, a pipe or a device' }
    return { type: 'file', file: readFile(source, source.replace(/^.*[\\/]/, ''), stats) }
  } catch (thrown) {
    return { type: 'unfit', isFolder, why: messageOf(thrown) }
  }
}
