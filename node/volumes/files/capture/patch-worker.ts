/**
 * A worker thread that makes a range of one open file equal to that of another. It writes only the blocks that differ,
 * so a large file with few changes costs two reads from the page cache, and holes stay holes.
 */
import { readSync, writeSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'

/** `from` and `to` are file descriptors. With `isNew`, the range of `to` is a hole, and is not read. */
export type PatchOrder = {
  readonly from: number
  readonly to: number
  readonly start: number
  readonly end: number
  readonly isNew: boolean
}
export type PatchReply = { readonly error: string | null }

/** Two chunks fit in the CPU's second-level cache. */
const CHUNK_BYTES = 128 * 1024
const BLOCK_BYTES = 4_096

const source = Buffer.alloc(CHUNK_BYTES)
const target = Buffer.alloc(CHUNK_BYTES)

/** Bytes beyond the end of a file that has shrunk read as zeros. */
const read = (file: number, buffer: Buffer, length: number, position: number): void => {
  for (let done = 0; done < length; ) {
    const count = readSync(file, buffer, done, length - done, position + done)
    if (count === 0) return void buffer.fill(0, done)
    done += count
  }
}

const write = (file: number, start: number, end: number, position: number): void => {
  for (let done = start; done < end; ) done += writeSync(file, source, done, end - done, position + done)
}

const patch = ({ from, to, start, end, isNew }: PatchOrder): void => {
  if (isNew) target.fill(0)
  for (let position = start; position < end; position += CHUNK_BYTES) {
    const length = Math.min(CHUNK_BYTES, end - position)
    read(from, source, length, position)
    if (!isNew) read(to, target, length, position)
    if (source.compare(target, 0, length, 0, length) === 0) continue
    let runStart = 0
    for (let offset = 0; offset < length; offset += BLOCK_BYTES) {
      const blockEnd = Math.min(length, offset + BLOCK_BYTES)
      if (source.compare(target, offset, blockEnd, offset, blockEnd) !== 0) continue
      write(to, runStart, offset, position)
      runStart = blockEnd
    }
    write(to, runStart, length, position)
  }
}

// On Linux, the nice value belongs to the thread, and its IO priority follows from it.
const { nice } = workerData as { readonly nice: number | null }
if (nice !== null && nice > getPriority()) setPriority(nice)

parentPort?.on('message', (order: PatchOrder) => {
  let error: string | null = null
  try {
    patch(order)
  } catch (thrown) {
    error = (thrown as Error).message
  }
  parentPort?.postMessage({ error } satisfies PatchReply)
})
