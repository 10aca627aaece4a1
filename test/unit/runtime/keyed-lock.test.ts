import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createKeyedLock } from '../../../node/runtime/keyed-lock.ts'

const flush = () => new Promise(resolve => setImmediate(resolve))

/** Tasks that finish when the test calls `end`, and the set of those that are running. */
const stage = () => {
  const running = new Set<string>()
  const ends = new Map<string, (failure?: Error) => void>()
  const task = (name: string) => () =>
    new Promise<string>((resolve, reject) => {
      running.add(name)
      ends.set(name, failure => {
        running.delete(name)
        if (failure === undefined) resolve(name)
        else reject(failure)
      })
    })
  return { running, task, end: (name: string, failure?: Error) => ends.get(name)?.(failure) }
}

test('tasks with the same key run serially, even after a failure, and other keys run concurrently', async () => {
  const { running, task, end } = stage()
  const lock = createKeyedLock({ concurrencyMax: 9 })
  const first = lock.withLock('k', task('first')).catch((thrown: Error) => thrown.message)
  const second = lock.withLock('k', task('second'))
  void lock.withLock('other', task('free'))
  await flush()
  assert.equal([...running].sort(), ['first', 'free'])
  end('first', new Error('broken'))
  assert.is(await first, 'broken')
  await flush()
  assert.ok(running.has('second'))
  end('second')
  assert.is(await second, 'second')
})

test('limited tasks share the concurrency limit, and a failed task frees its slot', async () => {
  const { running, task, end } = stage()
  const lock = createKeyedLock({ concurrencyMax: 2 })
  const all = ['a', 'b', 'c', 'd'].map(name => lock.limited(name, task(name)).catch(() => 'failed'))
  await flush()
  assert.equal([...running], ['a', 'b'])
  end('a', new Error('broken'))
  await flush()
  assert.equal([...running], ['b', 'c'])
  end('b')
  end('c')
  await flush()
  end('d')
  assert.equal(await Promise.all(all), ['failed', 'b', 'c', 'd'])
})

test.run()
