/** Building blocks for async iterables: a notifier, fan-in and merging with backpressure, heartbeats and deadlines. */
import type { Clock } from './clock.ts'

/**
 * A condition variable. A reader calls `next` before it checks its condition, so that it cannot miss a `notify` between
 * the check and the wait.
 */
export type Notifier = { notify(): void; next(): Promise<void> }

export const createNotifier = (): Notifier => {
  let waiting = Promise.withResolvers<void>()
  return {
    notify() {
      waiting.resolve()
      waiting = Promise.withResolvers<void>()
    },
    next: () => waiting.promise,
  }
}

/** Sleeps for `ms`. Resolves early if the signal aborts. */
export const pause = (clock: Clock, ms: number, signal: AbortSignal): Promise<void> =>
  new Promise(done => {
    const finish = (): void => {
      cancel()
      signal.removeEventListener('abort', finish)
      done()
    }
    const cancel = clock.after(ms, finish)
    signal.addEventListener('abort', finish)
    if (signal.aborted) finish()
  })

export type FanIn<T> = {
  /** Adds a source. At most one of its values is buffered, so a slow reader applies backpressure. */
  add(source: AsyncIterable<T>): void
  /** Declares that no more sources will be added, so `values` finishes when the last source does. */
  seal(): void
  /** The values of all sources. Can be iterated only once. Throws if a source throws. */
  readonly values: AsyncIterable<T>
}

/** Options for a best-effort ordered merge of sources that are each sorted. */
export type FanInOrder<T> = {
  compare(a: T, b: T): number
  /**
   * How long the merge waits for a source that may still produce an earlier value: `firstMs` for its first value,
   * `nextMs` for each later one.
   */
  readonly firstMs: number
  readonly nextMs: number
  readonly clock: Clock
}

type Source<T> = {
  /** The buffered value, or null while the next value is awaited. */
  head: { readonly value: T; taken(): void } | null
  /** After this time, the merge no longer waits for this source. */
  deadlineMs: number
}

/**
 * Interleaves sources until all have finished after `seal`, or until `signal` aborts. Without `order`, values are
 * yielded as they arrive.
 */
export const createFanIn = <T>(signal: AbortSignal, order?: FanInOrder<T>): FanIn<T> => {
  const notifier = createNotifier()
  /** The unfinished sources, the one whose value has been buffered longest first. */
  const sources = new Set<Source<T>>()
  let isSealed = false
  let isClosed = false
  let failure: { readonly thrown: unknown } | null = null

  const deadlineIn = (ms: number): number => (order === undefined ? 0 : order.clock.monotonicMs() + ms)

  const pump = async (values: AsyncIterable<T>, source: Source<T>): Promise<void> => {
    try {
      for await (const value of values) {
        if (isClosed) return
        const { promise, resolve } = Promise.withResolvers<void>()
        source.head = { value, taken: resolve }
        sources.delete(source)
        sources.add(source)
        notifier.notify()
        await promise
        if (isClosed) return
      }
    } catch (thrown) {
      failure = { thrown }
    } finally {
      sources.delete(source)
      notifier.notify()
    }
  }

  const first = (): Source<T> | undefined => {
    const waiting = [...sources].filter(({ head }) => head !== null)
    if (order === undefined || waiting.length === 0) return waiting[0]
    return waiting.reduce((best, next) =>
      order.compare((next.head as { value: T }).value, (best.head as { value: T }).value) < 0 ? next : best,
    )
  }

  /** How much longer to wait for sources that may still produce an earlier value. */
  const remainingWaitMs = (): number => {
    if (order === undefined) return 0
    const awaited = [...sources].filter(({ head }) => head === null).map(({ deadlineMs }) => deadlineMs)
    return Math.max(0, ...awaited) - order.clock.monotonicMs()
  }

  async function* drain(): AsyncGenerator<T> {
    signal.addEventListener('abort', notifier.notify)
    try {
      for (;;) {
        const notified = notifier.next()
        if (signal.aborted) return
        const source = first()
        const waitMs = source === undefined ? 0 : remainingWaitMs()
        if (source?.head != null && waitMs <= 0) {
          const { value, taken } = source.head
          try {
            yield value
          } finally {
            source.head = null
            source.deadlineMs = deadlineIn(order?.nextMs ?? 0)
            taken()
          }
          continue
        }
        if (source === undefined && failure !== null) throw failure.thrown
        if (source === undefined && isSealed && sources.size === 0) return
        const cancel = waitMs > 0 ? order?.clock.after(waitMs, notifier.notify) : undefined
        await notified
        cancel?.()
      }
    } finally {
      signal.removeEventListener('abort', notifier.notify)
      // Unblock the waiting sources, so that they see `isClosed` and stop. Sources that are added later stop too.
      isClosed = true
      for (const { head } of sources) head?.taken()
    }
  }

  return {
    add(values) {
      const source: Source<T> = { head: null, deadlineMs: deadlineIn(order?.firstMs ?? 0) }
      sources.add(source)
      void pump(values, source)
    },
    seal() {
      isSealed = true
      notifier.notify()
    },
    values: drain(),
  }
}

/** A k-way merge of sorted sources. Buffers one value per source. Ties keep the order of the sources. */
export async function* mergeOrdered<T>(
  sources: readonly AsyncIterable<T>[],
  compare: (a: T, b: T) => number,
): AsyncGenerator<T> {
  const iterators = sources.map(source => source[Symbol.asyncIterator]())
  try {
    const heads = await Promise.all(iterators.map(iterator => iterator.next()))
    for (;;) {
      let first = -1
      for (const [position, head] of heads.entries()) {
        if (head.done === true) continue
        const best = heads[first]
        if (best === undefined || compare(head.value, best.value as T) < 0) first = position
      }
      const head = heads[first]
      if (head === undefined) return
      yield head.value as T
      heads[first] = await iterators[first]!.next()
    }
  } finally {
    iterators.forEach(closeIterator)
  }
}

/**
 * Passes `values` through, and inserts `beat` after each `everyMs` without a value, so that the reader can distinguish
 * an idle source from a dead one.
 */
export async function* withHeartbeats<T>(
  values: AsyncIterable<T>,
  beat: T,
  everyMs: number,
  clock: Clock,
): AsyncGenerator<T> {
  const iterator = values[Symbol.asyncIterator]()
  try {
    let next = iterator.next()
    for (;;) {
      const result = await beforeTimeout(next, everyMs, clock)
      if (result === 'timeout') yield beat
      else if (result.done === true) return
      else {
        yield result.value
        next = iterator.next()
      }
    }
  } finally {
    closeIterator(iterator)
  }
}

/** Passes `values` through, and throws `onTimeout()` if the next value takes longer than `withinMs`. */
export async function* withDeadline<T>(
  values: AsyncIterable<T>,
  withinMs: number,
  clock: Clock,
  onTimeout: () => Error,
): AsyncGenerator<T> {
  const iterator = values[Symbol.asyncIterator]()
  try {
    for (;;) {
      const result = await beforeTimeout(iterator.next(), withinMs, clock)
      if (result === 'timeout') throw onTimeout()
      if (result.done === true) return
      yield result.value
    }
  } finally {
    closeIterator(iterator)
  }
}

const beforeTimeout = async <T>(work: Promise<T>, ms: number, clock: Clock): Promise<T | 'timeout'> => {
  const { promise, resolve } = Promise.withResolvers<'timeout'>()
  const cancel = clock.after(ms, () => resolve('timeout'))
  try {
    return await Promise.race([work, promise])
  } finally {
    cancel()
  }
}

/** Closes an iterator without awaiting the result, because its source may hang. */
const closeIterator = (iterator: AsyncIterator<unknown>): void => {
  iterator.return?.()?.catch(() => undefined)
}
