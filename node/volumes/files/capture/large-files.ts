/** Copies single large files from a live volume, whose pod may replace any part of a path at any time. */
import { constants } from 'node:fs'
import { chmod, copyFile, type FileHandle, lstat, mkdir, open, rename, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { type ListedFile, pathBelow } from '../listing.ts'
import type { Work } from '../programs.ts'
import type { Patcher } from './patcher.ts'

/** open(2): refers to a file without opening it, so a device or a FIFO has no effect. Node.js has no name for it. */
const O_PATH = 0o10000000
const { O_CREAT, O_NOFOLLOW, O_RDWR, COPYFILE_FICLONE_FORCE } = constants
const OWNER_ALL = 0o700
const LARGE_BYTES_MIN = 1024 * 1024

/** Files with several links are left to rsync. */
export const isLarge = ({ bytes, links }: ListedFile): boolean => bytes >= LARGE_BYTES_MIN && links === 1

const descriptorPath = ({ fd }: FileHandle): string => `/proc/self/fd/${fd}`

/**
 * Calls `use` with a regular file below `root`, unless the path is no longer one. Opens one component at a time, as
 * openat(2) would, and follows no symlink.
 */
export const withLiveFile = async (
  root: string,
  path: string,
  use: (file: FileHandle) => Promise<void>,
): Promise<void> => {
  let current = await open(root, O_PATH)
  try {
    const names = path.split('/')
    for (const [index, name] of names.entries()) {
      const next = await open(pathBelow(descriptorPath(current), name), O_PATH | O_NOFOLLOW).catch(orMissing)
      if (next === null) return
      await current.close()
      current = next
      const stats = await current.stat()
      if (!(index === names.length - 1 ? stats.isFile() : stats.isDirectory())) return
    }
    const file = await open(descriptorPath(current), 'r')
    await use(file).finally(() => file.close())
  } finally {
    await current.close()
  }
}

const orMissing = (thrown: NodeJS.ErrnoException): null => {
  if (thrown.code === 'ENOENT') return null
  throw thrown
}

/** A temporary file beside the image. The leading dot hides it from the list of sides. */
const scratchOf = (image: string): string => join(dirname(image), `.${basename(image)}`)

export const supportsReflinks = async (image: string): Promise<boolean> => {
  const [original, clone] = [scratchOf(image), `${scratchOf(image)}.clone`]
  await writeFile(original, 'probe')
  const isSupported = await copyFile(original, clone, COPYFILE_FICLONE_FORCE).then(
    () => true,
    () => false,
  )
  for (const path of [original, clone]) await rm(path, { force: true })
  return isSupported
}

/** Removes a file from a copy. Without root, that requires a writable directory. rsync restores its mode. */
export const removeFromCopy = async (root: string, path: string): Promise<void> => {
  if (process.getuid?.() !== 0) await chmod(pathBelow(root, dirname(path)), OWNER_ALL)
  await rm(pathBelow(root, path), { force: true })
}

/** Creates the parents of `path` in the image, and removes what is in their way or is no regular file at `path`. */
const preparePath = async (image: string, path: string): Promise<void> => {
  const names = path.split('/')
  for (let count = 1; count <= names.length; count++) {
    const isLast = count === names.length
    const target = pathBelow(image, names.slice(0, count).join('/'))
    const stats = await lstat(target).catch(orMissing)
    if (isLast ? stats?.isFile() : stats?.isDirectory()) continue
    if (process.getuid?.() !== 0)
      await chmod(pathBelow(image, names.slice(0, count - 1).join('/')), OWNER_ALL)
    if (stats !== null) await rm(target, { recursive: true })
    if (!isLast) await mkdir(target, OWNER_ALL)
  }
}

export type Mirror = { readonly live: string; readonly image: string; readonly hasReflinks: boolean }

/** Copies a file's content and mtime, so that rsync adds only its other attributes. */
export const copyLargeFile = async (
  { live, image, hasReflinks }: Mirror,
  { path, inode, bytes, mtime }: ListedFile,
  { patcher, ...work }: Work & { readonly patcher: Patcher },
): Promise<void> => {
  await preparePath(image, path)
  let isCopied = false
  await withLiveFile(live, path, async source => {
    // Another file's content must not get the size and the mtime of the listed one.
    if (String((await source.stat({ bigint: true })).ino) !== inode) return
    const target = pathBelow(image, path)
    const isCloned = hasReflinks && (await clone(source, image, target))
    const file = await open(target, O_RDWR | O_CREAT | O_NOFOLLOW, 0o600)
    try {
      if (!isCloned) {
        const { size } = await file.stat()
        if (size !== bytes) await file.truncate(bytes)
        await patcher.patch({ from: source.fd, to: file.fd, isNew: size === 0 }, bytes, work)
      }
      // Node.js truncates to microseconds. Half of one keeps rounding from reaching another second.
      const seconds = Number(`${mtime.replace(/(\.\d{6})\d*$/, '$1')}5`)
      // An unchanged file keeps its ctime, so that restic and standbys skip it.
      if (Math.abs((await file.stat()).mtimeMs - seconds * 1_000) > 0.002) await file.utimes(seconds, seconds)
    } finally {
      await file.close()
    }
    isCopied = true
  })
  if (!isCopied) await removeFromCopy(image, path)
}

/** Returns false if this file cannot be cloned, as on btrfs with the attribute `C`. */
const clone = async (source: FileHandle, image: string, target: Buffer): Promise<boolean> => {
  try {
    await copyFile(descriptorPath(source), scratchOf(image), COPYFILE_FICLONE_FORCE)
    await chmod(scratchOf(image), 0o600)
    await rename(scratchOf(image), target)
    return true
  } catch {
    await rm(scratchOf(image), { force: true })
    return false
  }
}
