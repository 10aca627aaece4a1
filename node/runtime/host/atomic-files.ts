/**
 * Replaces the files of a directory in one step, with the layout of the kubelet's atomic writer, which programs watch for. Each name is a
 * symlink into `..data`, and `..data` is a symlink to a directory with one version of all files. A rename of `..data` changes them together.
 */
import { chmod, mkdtemp, readdir, readFile, readlink, rename, rm, symlink } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import type { MountedFile } from '../pod-sandbox.ts'

const DATA = '..data'
/** Names with this prefix are reserved for the layout. */
const RESERVED = '..'

/**
 * `write` puts the files into a new directory. Does nothing if the files are unchanged. Also converts a directory of
 * plain files, as earlier versions wrote it, and completes a swap that a crash has interrupted.
 */
export const swapFiles = async (
  folder: string,
  files: readonly MountedFile[],
  write: (version: string) => Promise<void>,
): Promise<void> => {
  const reserved = files.find(({ name }) => name.startsWith(RESERVED))
  if (reserved !== undefined)
    throw new Failure(
      'E_COMMAND_INVALID',
      `The name of a mounted file must not begin with "..": ${reserved.name}`,
    )
  let version = await readlink(join(folder, DATA)).catch(() => null)
  const isSame = await hasFiles(join(folder, version ?? ''), files)
  if (isSame && version === null && files.length > 0) return
  if (!isSame || version === null) {
    const path = await mkdtemp(join(folder, `${RESERVED}version_`))
    await write(path)
    await chmod(path, 0o755)
    version = basename(path)
    await replaceByLink(folder, DATA, version)
  }
  await linkNames(folder, version, new Set(files.map(({ name }) => name.split('/', 1)[0]!)))
}

const hasFiles = async (folder: string, files: readonly MountedFile[]): Promise<boolean> => {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const existing = new Set(
    entries
      .filter(entry => entry.isFile())
      .map(entry => relative(folder, join(entry.parentPath, entry.name))),
  )
  if (existing.size !== files.length) return false
  for (const { name, bytes } of files) {
    // The file's mode may forbid a non-root daemon to read it.
    const content = existing.has(name) ? await readFile(join(folder, name)).catch(() => null) : null
    if (!content?.equals(bytes)) return false
  }
  return true
}

const replaceByLink = async (folder: string, name: string, target: string): Promise<void> => {
  const temporary = join(folder, name === DATA ? '..data_tmp' : '..link_tmp')
  await rm(temporary, { force: true })
  await symlink(target, temporary)
  await rename(temporary, join(folder, name))
}

/** Leaves only a symlink for each of `names`, `..data`, and the `version` directory. */
const linkNames = async (folder: string, version: string, names: ReadonlySet<string>): Promise<void> => {
  const entries = new Map((await readdir(folder, { withFileTypes: true })).map(entry => [entry.name, entry]))
  for (const name of names) {
    const entry = entries.get(name)
    if (entry?.isSymbolicLink()) continue
    if (entry?.isDirectory()) await rm(join(folder, name), { recursive: true })
    // Watchers expect the creation of a new name, not a rename to it.
    if (entry?.isFile()) await replaceByLink(folder, name, join(DATA, name))
    else await symlink(join(DATA, name), join(folder, name))
  }
  for (const name of entries.keys())
    if (!names.has(name) && name !== DATA && name !== version)
      await rm(join(folder, name), { recursive: true, force: true })
}
