/** Async streams with limits: waking a reader, merging sources without reading ahead, heartbeats and deadlines. */
import type { Clock } from './clock.ts'

/** A reader calls `next` before it checks for news. So it does not miss a call of `notify` between the check and the wait. */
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

/** Ends early when the signal aborts. */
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
  /** Reads one more source. At most one of its values waits, so a slow reader slows the source. */
  add(source: AsyncIterable<T>): void
  /** No more sources will be added, so the values end with the last source. */
  seal(): void
  /** The values of all sources. Can be read once. Fails when a source fails. */
  readonly values: AsyncIterable<T>
}

/** For sources that are ordered themselves. */
export type FanInOrder<T> = {
  compare(a: T, b: T): number
  /** So long a value waits for an earlier one of another source, from its beginning and after its last value. */
  readonly firstMs: number
  readonly nextMs: number
  readonly clock: Clock
}

type Source<T> = {
  /** Null: the next one is awaited. */
  head: { readonly value: T; taken(): void } | null
  /** From then on the others don't wait for it. */
  silentAtMs: number
}

/** Interleaves sources until all have ended after `seal`, or `signal` aborts. Without an order, values go on as they come. */
export const createFanIn = <T>(signal: AbortSignal, order?: FanInOrder<T>): FanIn<T> => {
  const notifier = createNotifier()
  /** That have not ended, those that have waited longest first. */
  const sources = new Set<Source<T>>()
  let isSealed = false
  let isClosed = false
  let failure: { readonly thrown: unknown } | null = null

  const silentAfter = (ms: number): number => (order === undefined ? 0 : order.clock.monotonicMs() + ms)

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

  /** How long an earlier value may still come. */
  const patienceMs = (): number => {
    if (order === undefined) return 0
    const awaited = [...sources].filter(({ head }) => head === null).map(({ silentAtMs }) => silentAtMs)
    return Math.max(0, ...awaited) - order.clock.monotonicMs()
  }

  async function* drain(): AsyncGenerator<T> {
    signal.addEventListener('abort', notifier.notify)
    try {
      for (;;) {
        const notified = notifier.next()
        if (signal.aborted) return
        const source = first()
        const waitMs = source === undefined ? 0 : patienceMs()
        if (source?.head != null && waitMs <= 0) {
          const { value, taken } = source.head
          try {
            yield value
          } finally {
            source.head = null
            source.silentAtMs = silentAfter(order?.nextMs ?? 0)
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
      // Sources that wait continue, see that it is closed, and end. So do those that are added later.
      isClosed = true
      for (const { head } of sources) head?.taken()
    }
  }

  return {
    add(values) {
      const source: Source<T> = { head: null, silentAtMs: silentAfter(order?.firstMs ?? 0) }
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

/** Merges ordered sources into one ordered stream. Holds one value of each. Equal values keep the order of the sources. */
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
    iterators.forEach(letGo)
  }
}

/** The same values, with `beat` after each `everyMs` of silence. So the reader can tell a silent source from a dead one. */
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
    letGo(iterator)
  }
}

/** The same values. Throws the result of `late` when the next one takes longer than `withinMs`. */
export async function* withDeadline<T>(
  values: AsyncIterable<T>,
  withinMs: number,
  clock: Clock,
  late: () => Error,
): AsyncGenerator<T> {
  const iterator = values[Symbol.asyncIterator]()
  try {
    for (;;) {
      const result = await beforeTimeout(iterator.next(), withinMs, clock)
      if (result === 'timeout') throw late()
      if (result.done === true) return
      yield result.value
    }
  } finally {
    letGo(iterator)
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

/** Ends a source without waiting for it, because it may hang. */
const letGo = (iterator: AsyncIterator<unknown>): void => {
  iterator.return?.()?.catch(() => undefined)
}
