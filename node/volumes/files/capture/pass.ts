/**
 * One pass that brings an image up to date with its live volume. Changed large files are cloned or patched in place.
 * Other changed files are removed from the image. rsync then copies what is missing, deletes, and sets all attributes.
 */
import { findChanges, findHorizon, HashSet, hashText } from '../changes.ts'
import { assertSpace } from '../disk-space.ts'
import { type ListedFile, listFiles } from '../listing.ts'
import { runProgram, syncFileSystem, type Work } from '../programs.ts'
import { buildRsync, COMPLETE_CODES, PRESERVE } from '../rsync.ts'
import { copyLargeFile, isLarge, type Mirror, removeFromCopy, withLiveFile } from './large-files.ts'
import type { Patcher } from './patcher.ts'

/** Beyond this count, flushing the whole file system is cheaper than flushing each file. */
const FILE_SYNCS_MAX = 64
/** A preparing pass leaves this many small files and bytes to the final one, which runs rsync anyway. */
const DEFERRED_FILES_MAX = 200
const DEFERRED_BYTES_MAX = 16 * 1024 * 1024
/** rsync's exit code if some files failed, such as one that became a directory. */
const PARTIAL_CODE = 23
const OWNER_WRITES = 0o200

export type PassOptions = Work & {
  readonly patcher: Patcher
  /** Only a final pass leaves a complete image. A preparing pass shortens it, and runs while the pod writes. */
  readonly isFinal: boolean
  /** Leaves large files that are being written to the final pass, which would compare them again. */
  readonly skipsBusyFiles: boolean
}

export type PassResult = {
  readonly stamps: HashSet
  readonly digest: bigint
  readonly hasLargeFiles: boolean
}

/** `known` has the stamps from the previous pass. */
export const runPass = async (mirror: Mirror, known: HashSet, options: PassOptions): Promise<PassResult> => {
  const { live, image, hasReflinks } = mirror
  const { isFinal, skipsBusyFiles, signal } = options
  const { always, afterSync } = await findHorizon(live)
  const large = new Map<string, ListedFile>()
  const unsynced: string[] = []
  const small = { count: 0, bytes: 0 }
  const changes = await findChanges(listFiles(live, options, { mayChange: true }), known, {
    horizon: isFinal ? always : afterSync,
    onChanged(file) {
      const isUnsynced = !isFinal && file.ctimeSeconds >= always && file.ctimeSeconds < afterSync
      if (isUnsynced && unsynced.length <= FILE_SYNCS_MAX) unsynced.push(file.path)
      if (isLarge(file)) return void large.set(file.path, file)
      small.count++
      small.bytes += file.allocatedBytes / file.links
    },
  })
  if (unsynced.length > FILE_SYNCS_MAX) await syncFileSystem(live, options)
  else for (const path of unsynced) await withLiveFile(live, path, file => file.datasync())

  /** The bytes of the image that stay, and the large files among them that are patched in place. */
  let retainedBytes = 0
  const patched = new Set<string>()
  let removedCount = 0
  for await (const files of listFiles(image, options, { mayChange: false }))
    for (const { path, links, mode, allocatedBytes } of files) {
      const isWritable = process.getuid?.() === 0 || (mode & OWNER_WRITES) !== 0
      if (large.has(path) && links === 1 && isWritable) patched.add(path)
      if (patched.has(path) || changes.unchanged.has(hashText(path))) retainedBytes += allocatedBytes / links
      else {
        signal.throwIfAborted()
        await removeFromCopy(image, path)
        removedCount++
      }
    }
  await assertSpace(image, hasReflinks ? small.bytes : changes.allocatedBytes - retainedBytes)

  for (const file of large.values()) {
    const isBusy = file.ctimeSeconds >= afterSync && patched.has(file.path)
    // A clone first writes the file's dirty pages back, which should happen before the pause.
    if (isFinal || hasReflinks || !skipsBusyFiles || !isBusy) await copyLargeFile(mirror, file, options)
  }
  const isLittle =
    Math.max(small.count, removedCount) <= DEFERRED_FILES_MAX && small.bytes <= DEFERRED_BYTES_MAX
  if (isFinal || !isLittle) {
    const args = [
      ...PRESERVE,
      ...(changes.hasHoles ? ['--sparse'] : []),
      '--whole-file',
      '--delete',
      ...(isFinal ? [] : ['--ignore-existing']),
    ]
    await runProgram(buildRsync(args, { from: live, to: image }), options, {
      what: 'copy the files of a volume',
      codes: isFinal ? COMPLETE_CODES : [...COMPLETE_CODES, PARTIAL_CODE],
    })
  }
  return { stamps: changes.stamps, digest: changes.digest, hasLargeFiles: large.size > 0 && !hasReflinks }
}

/** Whether the live files still are those that a pass has listed. */
export const isUnchanged = async (live: string, digest: bigint, work: Work): Promise<boolean> =>
  (await findChanges(listFiles(live, work, { mayChange: true }), new HashSet(), { horizon: 0 })).digest ===
  digest
