/**
 * The ledger: what this node durably knows about its directories of each volume. The replicated state says what should be
 * on this disk. The ledger says what is, so that a step can resume after a crash.
 */
import type { Command, NodeId } from '../../../scheduler/index.ts'
import { checksummedJson, parseChecksummedJson } from '../../files/atomic-write.ts'

const FORMAT = 1

/** `text` is the content last passed to `write`, or empty if there is none. */
export type LedgerFile = { readonly text: string; write(text: string): Promise<void> }

export type Entry = {
  /** Distinguishes the volume from an earlier one of the same name. */
  readonly createdIndex: number
  /** The Raft epoch in which the volume was last known to exist. */
  readonly logEpoch: string
  /** The volume's epoch that the live files belong to. Absent means 0. */
  readonly epoch?: number
  /** The id of the live directory when it last had files. Null if it never had any. */
  readonly directory?: string | null | undefined
  /** The id of the complete copy in each side, by label. A side that is being written has none. */
  readonly copies?: Readonly<Record<string, string>>
  /** The label of the side that was completed last. */
  readonly newest?: string
  /** The node and the volume's epoch that the newest copy is from. */
  readonly origin?: { readonly node: NodeId; readonly epoch: number }
  /** A report of a copy that may or may not be committed. */
  readonly unconfirmed?: Command | null
  /** The last promotion or restore whose side was verified. It is recorded before the files are swapped. */
  readonly activation?: string | undefined
}

type Identity = { readonly name: string; readonly createdIndex: number }

export type Ledger = {
  names(): readonly string[]
  /** Returns the entry under this name, which may belong to a removed volume. */
  find(name: string): Entry | undefined
  entryOf(volume: Identity): Partial<Entry>
  /** Resolves when the entry is durable. Writes nothing if nothing changes. */
  update(volume: Identity, change: Partial<Entry>): Promise<void>
  forget(name: string): Promise<void>
}

export const openLedger = (file: LedgerFile, logEpoch: () => string): Ledger => {
  const { volumes = [] } = (parseChecksummedJson(file.text) ?? {}) as {
    readonly volumes?: readonly [string, Entry][]
  }
  const entries = new Map(volumes)
  let written = file.text
  let saving: Promise<void> = Promise.resolve()

  const save = (): Promise<void> => {
    const saved = saving.then(async () => {
      const text = entries.size === 0 ? '' : checksummedJson({ format: FORMAT, volumes: [...entries] })
      if (text === written) return
      // After a failed write, the file may have either content.
      written = 'unknown'
      await file.write(text)
      written = text
    })
    saving = saved.catch(() => undefined)
    return saved
  }

  const entryOf: Ledger['entryOf'] = ({ name, createdIndex }) => {
    const entry = entries.get(name)
    return entry?.createdIndex === createdIndex ? entry : {}
  }

  return {
    names: () => [...entries.keys()],
    find: name => entries.get(name),
    entryOf,
    update(volume, change) {
      const { name, createdIndex } = volume
      entries.set(name, { ...entryOf(volume), ...change, createdIndex, logEpoch: logEpoch() })
      return save()
    },
    forget(name) {
      entries.delete(name)
      return save()
    },
  }
}
