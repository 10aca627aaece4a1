/**
 * A durable record of the cleanups that running backups and restores owe, so that they also happen after a crash. The
 * file exists only while it has entries.
 */
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { checksummedJson, parseChecksummedJson, writeDurably } from '../../files/atomic-write.ts'
import type { ContainerKey } from '../../runtime/runtime.ts'

export type Cleanup =
  /** An `after` hook whose `before` hook may have run. */
  | {
      readonly type: 'hook'
      readonly volume: string
      readonly key: ContainerKey
      readonly command: readonly string[]
    }
  /** The sides of a restore. Until `keepUntilMs`, its command may still be committed. */
  | { readonly type: 'restore'; readonly names: readonly string[]; readonly keepUntilMs: number }

export type Journal = {
  /** Adds or replaces an entry, which belongs to its caller until `remove` or `abandon`. */
  put(id: string, cleanup: Cleanup): Promise<void>
  remove(id: string): Promise<void>
  /** Leaves an entry to the periodic cleanup. */
  abandon(id: string): void
  /** The entries that were abandoned, or that an earlier daemon left. */
  abandoned(): readonly (readonly [string, Cleanup])[]
}

export const openJournal = async (directory: string, file: string): Promise<Journal> => {
  const path = join(directory, file)
  const text = await readFile(path, 'utf8').catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT') return ''
    throw thrown
  })
  const stored = (parseChecksummedJson(text) ?? {}) as { readonly entries?: readonly [string, Cleanup][] }
  const entries = new Map(stored.entries)
  const owned = new Set<string>()
  let saving: Promise<void> = Promise.resolve()
  const save = (): Promise<void> => {
    const saved = saving.then(() =>
      entries.size === 0
        ? rm(path, { force: true })
        : writeDurably(directory, file, checksummedJson({ entries: [...entries] })),
    )
    saving = saved.catch(() => undefined)
    return saved
  }
  return {
    put(id, cleanup) {
      owned.add(id)
      entries.set(id, cleanup)
      return save()
    },
    async remove(id) {
      owned.delete(id)
      if (entries.delete(id)) await save()
    },
    abandon: id => void owned.delete(id),
    abandoned: () => [...entries].filter(([id]) => !owned.has(id)),
  }
}
