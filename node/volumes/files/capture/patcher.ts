/** Copies the content of large files on worker threads, several times faster than a local rsync. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { Clock } from '../../../async/clock.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { BACKGROUND_NICE } from '../priority.ts'
import type { Work } from '../programs.ts'
import type { PatchOrder, PatchReply } from './patch-worker.ts'

/** A paused pod leaves its CPUs idle. Beyond this count, memory bandwidth is the limit. */
const URGENT_THREADS_MAX = 4
/** Cancellation waits for one range. */
const RANGE_BYTES_MAX = 32 * 1024 * 1024
const RANGE_ALIGNMENT_BYTES = 1024 * 1024
/** Threads outlive the interval between two standby copies. */
const IDLE_MS_MAX = 60_000

export type Patcher = {
  /** Makes the first `bytes` of `to` equal to those of `from`. No thread uses the files once it settles. */
  patch(files: Omit<PatchOrder, 'start' | 'end'>, bytes: number, work: Work): Promise<void>
  /** Starts the threads for urgent work, so that a pause does not wait for them. */
  warmUp(): Promise<void>
  stop(): void
}

export const createPatcher = (clock: Clock): Patcher => {
  const background = [createThread(BACKGROUND_NICE, clock)]
  const length = Math.min(URGENT_THREADS_MAX, availableParallelism())
  const urgent = Array.from({ length }, () => createThread(null, clock))
  return {
    async patch(files, bytes, { isUrgent, signal }) {
      const threads = isUrgent ? urgent : background
      const share = Math.ceil(bytes / threads.length / RANGE_ALIGNMENT_BYTES) * RANGE_ALIGNMENT_BYTES
      const rangeBytes = Math.min(RANGE_BYTES_MAX, share)
      let next = 0
      const results = await Promise.allSettled(
        threads.map(async thread => {
          while (next < bytes) {
            signal.throwIfAborted()
            const start = next
            next += rangeBytes
            await thread.run({ ...files, start, end: Math.min(bytes, next) })
          }
        }),
      )
      for (const result of results) if (result.status === 'rejected') throw result.reason
    },
    async warmUp() {
      await Promise.all(
        urgent.map(thread => thread.run({ from: -1, to: -1, start: 0, end: 0, isNew: false })),
      )
    },
    stop() {
      for (const thread of [...background, ...urgent]) thread.stop()
    },
  }
}

type Thread = { run(order: PatchOrder): Promise<void>; stop(): void }

/** Starts its worker on demand, and ends it when idle. */
const createThread = (nice: number | null, clock: Clock): Thread => {
  let current: { readonly worker: Worker; readonly waiting: ((reply: PatchReply) => void)[] } | null = null
  let cancelIdle = (): void => undefined

  const stop = (): void => {
    cancelIdle()
    void current?.worker.terminate()
    current = null
  }

  const start = (): NonNullable<typeof current> => {
    const worker = new Worker(new URL('./patch-worker.ts', import.meta.url), {
      workerData: { nice },
      name: 'patch',
    })
    const waiting: ((reply: PatchReply) => void)[] = []
    let error = 'the daemon is stopping'
    worker.on('message', (reply: PatchReply) => {
      waiting.shift()?.(reply)
      if (waiting.length === 0 && current?.worker === worker) cancelIdle = clock.after(IDLE_MS_MAX, stop)
    })
    worker.on('error', (thrown: Error) => {
      error = thrown.message
    })
    worker.on('exit', () => {
      if (current?.worker === worker) current = null
      for (const settle of waiting.splice(0)) settle({ error })
    })
    return { worker, waiting }
  }

  return {
    stop,
    async run(order) {
      cancelIdle()
      current ??= start()
      const { worker, waiting } = current
      const { error } = await new Promise<PatchReply>(settle => {
        waiting.push(settle)
        worker.postMessage(order)
      })
      if (error !== null)
        throw new Failure('E_DISK_FAILED', { message: 'failed to copy a file of a volume', why: error })
    },
  }
}
