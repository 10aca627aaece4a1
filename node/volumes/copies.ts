/**
 * Where the volumes on this node's disk came from. A node removes its old copy only when the new node proves by this that its
 * files replace it. The cluster's state alone is no proof: a restored backup may name a node of long ago.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { checksummedJson, parseChecksummedJson, writeDurably } from '../files/atomic-write.ts'

/** In the data directory. */
const FILE = 'volumes.json'
const FORMAT = 2
const HISTORY_MAX = 32

type Copy = { readonly history: readonly string[]; readonly isSettled: boolean }

export type Copies = {
  /** The nodes that had the volume before this one, the latest first. */
  historyOf(name: string): readonly string[]
  /** The files have come, but the volume is still the one of the node that sent them. Durable when it resolves. */
  received(name: string, history: readonly string[]): Promise<void>
  isReceived(name: string): boolean
  /** This node has the volume now. */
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

/** `text`: what `write` was last given, or nothing. */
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
