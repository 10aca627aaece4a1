/**
 * Carries the usage history across a restart of the daemon. The file is a disposable cache: a CRC-32 and a MessagePack
 * document, written without fsync. A file that is missing, corrupt or of another format is ignored.
 */
import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { decode, encode } from '../../encoding/codec.ts'
import { historyFile } from '../../peers/history-message.ts'
import type { Rings } from './rings.ts'

const FILE = 'usage-history'
const CRC_BYTES = 4

export type HistoryCache = {
  /** Never throws. */
  load(rings: Rings): Promise<void>
  /** Throws the raw file system error. */
  save(rings: Rings): Promise<void>
}

const parse = (content: Buffer): ReturnType<typeof historyFile> => {
  const body = content.subarray(CRC_BYTES)
  return content.readUInt32BE() === crc32(body) ? historyFile(decode(body)) : undefined
}

export const createCacheFile = (directory: string): HistoryCache => {
  const path = join(directory, FILE)
  return {
    async load(rings) {
      const saved = await readFile(path)
        .then(parse)
        .catch(() => undefined)
      if (saved !== undefined) rings.restore(saved.lastMinute, saved.series)
    },
    async save(rings) {
      const body = encode({ format: '1', lastMinute: rings.lastMinute, series: rings.dump() })
      const crc = Buffer.alloc(CRC_BYTES)
      crc.writeUInt32BE(crc32(body))
      await writeFile(`${path}.new`, Buffer.concat([crc, body]), { mode: 0o600 })
      await rename(`${path}.new`, path)
    },
  }
}
