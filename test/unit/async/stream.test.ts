import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createFanIn, mergeOrdered, withDeadline, withHeartbeats } from '../../../node/async/stream.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

async function* from<T>(...values: readonly T[]): AsyncGenerator<T> {
  yield* values
}

const collect = async <T>(values: AsyncIterable<T>): Promise<T[]> => {
  const all: T[] = []
  for await (const value of values) all.push(value)
  return all
}

/** A source that the test feeds manually, and that reports how many values were read. */
const tap = <T>() => {
  const queue: T[] = []
  let ended = false
  let wake = (): void => undefined
  let readCount = 0
  let isReturned = false
  async function* values(): AsyncGenerator<T> {
    try {
      for (;;) {
        const next = queue.shift()
        if (next !== undefined) {
          readCount++
          yield next
        } else if (ended) return
        else await new Promise<void>(resolve => (wake = resolve))
      }
    } finally {
      isReturned = true
    }
  }
  return {
    values: values(),
    push: (...next: T[]) => {
      queue.push(...next)
      wake()
    },
    end: () => {
      ended = true
      wake()
    },
    readCount: () => readCount,
    isReturned: () => isReturned,
  }
}

const flushMicrotasks = async (): Promise<void> => {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve()
}

test('ordered sources merge into one ordered stream', async () => {
  const merged = mergeOrdered([from(1, 4, 9), from<number>(), from(2, 3, 10)], (a, b) => a - b)
  assert.equal(await collect(merged), [1, 2, 3, 4, 9, 10])
})

test('an ordered merge buffers one value per source', async () => {
  const [a, b] = [tap<number>(), tap<number>()]
  a.push(1, 2, 3)
  b.push(4, 5, 6)
  const merged = mergeOrdered([a.values, b.values], (x, y) => x - y)
  assert.is((await merged.next()).value, 1)
  assert.is(a.readCount() + b.readCount(), 2)
  await merged.return(undefined)
  await flushMicrotasks()
  assert.ok(a.isReturned() && b.isReturned(), 'the sources are closed when the reader returns')
})

test('a fan-in yields values as they arrive, buffers one per source, and ends with its last source', async () => {
  const merged = createFanIn<string>(new AbortController().signal)
  const [a, b] = [tap<string>(), tap<string>()]
  merged.add(a.values)
  merged.add(b.values)
  merged.seal()
  a.push('a1', 'a2', 'a3')
  await flushMicrotasks()
  assert.is(a.readCount(), 1)
  const values = merged.values[Symbol.asyncIterator]()
  assert.is((await values.next()).value, 'a1')
  b.push('b1')
  b.end()
  a.end()
  const rest: string[] = []
  for (let next = await values.next(); next.done !== true; next = await values.next()) rest.push(next.value)
  assert.equal(rest.sort(), ['a2', 'a3', 'b1'])
})

test('a fan-in that is not sealed waits for more sources until it is aborted', async () => {
  const abort = new AbortController()
  const merged = createFanIn<string>(abort.signal)
  const all = collect(merged.values)
  await flushMicrotasks()
  merged.add(from('late'))
  await flushMicrotasks()
  abort.abort()
  assert.equal(await all, ['late'])
})

test('a source that fails ends the fan-in with its error', async () => {
  const merged = createFanIn<string>(new AbortController().signal)
  merged.add(
    (async function* (): AsyncGenerator<string> {
      yield 'one'
      throw new Error('broken')
    })(),
  )
  const values = merged.values[Symbol.asyncIterator]()
  assert.is((await values.next()).value, 'one')
  const thrown = await values.next().then(
    () => null,
    (error: Error) => error.message,
  )
  assert.is(thrown, 'broken')
})

test('the sources of a fan-in are closed when the reader returns', async () => {
  const merged = createFanIn<string>(new AbortController().signal)
  const a = tap<string>()
  merged.add(a.values)
  a.push('one', 'two')
  const values = merged.values[Symbol.asyncIterator]()
  await values.next()
  await values.return?.()
  await flushMicrotasks()
  a.push('three')
  await flushMicrotasks()
  assert.ok(a.isReturned())
})

test('heartbeats are inserted only while the source is idle', async () => {
  const clock = virtualClock()
  const source = tap<string>()
  const values = withHeartbeats(source.values, 'beat', 100, clock)
  const first = values.next()
  await flushMicrotasks()
  clock.advance(100)
  assert.is((await first).value, 'beat')
  source.push('word')
  assert.is((await values.next()).value, 'word')
  source.end()
  assert.is((await values.next()).done, true)
})

test('a source that is idle beyond the deadline fails', async () => {
  const clock = virtualClock()
  const source = tap<string>()
  const values = withDeadline(source.values, 100, clock, () => new Error('silent'))
  source.push('word')
  assert.is((await values.next()).value, 'word')
  const late = values.next().then(
    () => null,
    (error: Error) => error.message,
  )
  await flushMicrotasks()
  clock.advance(100)
  assert.is(await late, 'silent')
})

test.run()
