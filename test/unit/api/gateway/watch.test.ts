import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { watchEntries } from '../../../../node/api/gateway/watch.ts'
import { ChangeLog } from '../../../../scheduler/index.ts'

/** A fake node whose log the test writes. Each entry changes one row. */
const createNode = (firstIndex: number, options?: ConstructorParameters<typeof ChangeLog>[1]) => {
  let changes = new ChangeLog(firstIndex, options)
  let index = firstIndex - 1
  const listeners = new Set<() => void>()
  const notify = (): void => {
    for (const listener of listeners) listener()
  }
  return {
    listeners,
    write(count = 1): void {
      for (let written = 0; written < count; written++) {
        index++
        const change = { index, atMs: 0, table: 'pod', before: null, after: null } as const
        changes.add({ index, command: { type: 'workload/Stop', name: 'web', atMs: 0 }, changes: [change] }, 0)
      }
      notify()
    },
    /** Installs a snapshot from another node. */
    install(snapshotIndex: number): void {
      index = snapshotIndex
      changes = new ChangeLog(snapshotIndex + 1, options)
      notify()
    },
    watch(fromIndex: number, { follow = true, signal = new AbortController().signal } = {}) {
      const consensus = {
        state: () => ({ index }),
        changes: () => changes,
        subscribe(listener: () => void) {
          listeners.add(listener)
          return () => void listeners.delete(listener)
        },
      }
      return watchEntries(consensus, { fromIndex, follow, signal }, entry => [entry.index])
    },
  }
}

const take = async (watched: AsyncIterator<unknown>, count: number): Promise<unknown[]> => {
  const items: unknown[] = []
  while (items.length < count) items.push((await watched.next()).value)
  return items
}
const gap = (fromIndex: number) => ({ type: 'gap', fromIndex })

test('a slow reader sees no gap while its changes are retained', async () => {
  const node = createNode(1)
  const watched = node.watch(1)
  const seen: unknown[] = []
  for (let round = 0; round < 20; round++) {
    node.write(50)
    seen.push(...(await take(watched, 30)))
  }
  seen.push(...(await take(watched, 400)))
  assert.equal(
    seen,
    Array.from({ length: 1_000 }, (_, position) => position + 1),
  )
})

test('a reader that falls behind gets a gap, then the oldest retained change', async () => {
  const node = createNode(1, { changesMax: 200 })
  const watched = node.watch(1)
  node.write(1)
  assert.equal(await take(watched, 1), [1])
  node.write(1_000)
  const [missing, oldest] = await take(watched, 2)
  assert.equal(missing, gap(2))
  assert.ok(Number(oldest) <= 802, 'the newest 200 changes are retained')
  assert.equal(await take(watched, 2), [Number(oldest) + 1, Number(oldest) + 2])
})

test("installing a snapshot beyond the reader's position causes a gap", async () => {
  const node = createNode(1)
  node.write(10)
  const watched = node.watch(1)
  assert.equal(await take(watched, 10), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
  const next = take(watched, 2)
  node.install(50)
  node.write()
  assert.equal(await next, [gap(11), 51])
})

test("after a restart, a watch from before the node's snapshot starts with a gap", async () => {
  const node = createNode(1)
  node.install(40)
  node.write(2)
  assert.equal(await take(node.watch(20), 3), [gap(20), 41, 42])
  assert.equal(await take(node.watch(41), 2), [41, 42])
})

test('a recovery to an older index rewinds readers to that index', async () => {
  const node = createNode(1)
  node.write(10)
  const watched = node.watch(9)
  assert.equal(await take(watched, 2), [9, 10])
  const next = take(watched, 6)
  node.install(7)
  // The reader resumes only after the new log has grown longer than the old one.
  node.write(5)
  assert.equal(await next, [gap(8), 8, 9, 10, 11, 12])
})

test('a watch without follow ends at the index that was current when it started', async () => {
  const node = createNode(1)
  node.write(3)
  const seen: unknown[] = []
  for await (const index of node.watch(0, { follow: false })) {
    seen.push(index)
    node.write()
  }
  assert.equal(seen, [1, 2, 3])
})

test('an aborted watch ends and unsubscribes', async () => {
  const node = createNode(1)
  const abort = new AbortController()
  const watched = node.watch(1, { signal: abort.signal })
  const next = watched.next()
  await Promise.resolve()
  assert.is(node.listeners.size, 1)
  abort.abort()
  assert.is((await next).done, true)
  assert.is(node.listeners.size, 0)
})

test.run()
