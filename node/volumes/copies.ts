/**
 * Records the provenance of the volumes on this node's disk. A node deletes its old copy only when the new owner's
 * history proves that its files descend from that copy. The replicated state alone is no proof, because a restored
 * backup may name an outdated owner.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { checksummedJson, parseChecksummedJson, writeDurably } from '../files/atomic-write.ts'

/** The file name within the data directory. */
const FILE = 'volumes.json'
const FORMAT = 2
const HISTORY_MAX = 32

type Copy = { readonly history: readonly string[]; readonly isSettled: boolean }

export type Copies = {
  /** Returns the volume's previous owners, most recent first. */
  historyOf(name: string): readonly string[]
  /** Durably records that the files have arrived, while the sending node is still the owner. */
  received(name: string, history: readonly string[]): Promise<void>
  isReceived(name: string): boolean
  /** Records that this node has become the owner. */
  settle(name: string): Promise<void>
  forget(name: string): Promise<void>
}

export const openCopies = async (directory: string): Promise<Copies> => {
  const text = await readFile(join(directory, FILE), 'utf8').catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT') return ''
    throw thrown
  })
  return copiesFrom(text, next => writeDurably(directory, FILE, next))
}

/** `text` is the content last passed to `write`, or empty if there is none. */
export const copiesFrom = (text: string, write: (text: string) => Promise<void>): Copies => {
  const { copies = [] } = (parseChecksummedJson(text) ?? {}) as {
    readonly copies?: readonly [string, Copy][]
  }
  const known = new Map(copies)
  let saving: Promise<void> = Promise.resolve()
  const save = (): Promise<void> => {
    const saved = saving.then(() => write(checksummedJson({ format: FORMAT, copies: [...known] })))
    saving = saved.catch(() => undefined)
    return saved
  }
  return {
    historyOf: name => known.get(name)?.history ?? [],
    received(name, history) {
      known.set(name, { history: [...new Set(history)].slice(0, HISTORY_MAX), isSettled: false })
      return save()
    },
    isReceived: name => known.get(name)?.isSettled === false,
    async settle(name) {
      const copy = known.get(name)
      if (copy === undefined || copy.isSettled) return
      known.set(name, { ...copy, isSettled: true })
      await save()
    },
    async forget(name) {
      if (known.delete(name)) await save()
    },
  }
}
