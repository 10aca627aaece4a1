/**
 * Records the images that this node has pulled or copied from another node, with their names and last use. Images that
 * users added are not recorded. The name is needed because an engine does not know the registry digest of a copied
 * image.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeDurably } from '../../files/atomic-write.ts'

export type ImageRecord = {
  /** Includes the digest, if there is one: `nginx:1@sha256:…`. */
  readonly name: string
  readonly id: string
  readonly usedAtMs: number
}

export type ImageRecords = {
  get(name: string): ImageRecord | undefined
  add(record: ImageRecord): Promise<void>
  /** Updates the time of last use. Does nothing for an unrecorded image. */
  used(name: string, atMs: number): Promise<void>
  remove(name: string): Promise<void>
  /** In LRU order, least recently used first. */
  all(): readonly ImageRecord[]
}

const FILE = 'images.json'
/** The resolution of the last-use time. It is coarse so that container starts cause few writes. */
const USE_STEP_MS = 600_000

/** `directory` is the node's data directory. If it is null, the records stay in memory. */
export const openImageRecords = (directory: string | null): ImageRecords => {
  const records = new Map(read(directory).map(record => [record.name, record]))
  let writing = Promise.resolve()

  /**
   * Writes are serialized. Errors are ignored, because losing the file costs little: images are pulled again, and old
   * ones are not garbage-collected.
   */
  const write = (): Promise<void> => {
    if (directory === null) return Promise.resolve()
    writing = writing
      .then(() => writeDurably(directory, FILE, `${JSON.stringify([...records.values()])}\n`))
      .catch(() => undefined)
    return writing
  }

  return {
    get: name => records.get(name),
    add(record) {
      records.set(record.name, record)
      return write()
    },
    async used(name, atMs) {
      const record = records.get(name)
      if (record === undefined || atMs - record.usedAtMs < USE_STEP_MS) return
      records.set(name, { ...record, usedAtMs: atMs })
      await write()
    },
    async remove(name) {
      if (records.delete(name)) await write()
    },
    all: () => [...records.values()].sort((a, b) => a.usedAtMs - b.usedAtMs),
  }
}

const read = (directory: string | null): readonly ImageRecord[] => {
  if (directory === null) return []
  try {
    const found: unknown = JSON.parse(readFileSync(join(directory, FILE), 'utf8'))
    return Array.isArray(found) ? found.filter(isRecord) : []
  } catch {
    // The first start, or a damaged file.
    return []
  }
}

const isRecord = (value: Partial<ImageRecord> | null): value is ImageRecord =>
  typeof value?.name === 'string' && typeof value.id === 'string' && typeof value.usedAtMs === 'number'
