import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { withLogArchive } from '../../../node/runtime/logs/log-archive.ts'
import type { ContainerKey, Runtime } from '../../../node/runtime/runtime.ts'

const test = suite<{ directory: string }>('output of removed containers')
const LIMITS = { linesMax: 3, fileBytesMax: 100, totalBytesMax: 2 * 4_096 }

test.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-archive-'))
})
test.after.each(({ directory }) => rmSync(directory, { recursive: true, force: true }))

const keyOf = (pod: string): ContainerKey => ({
  cluster: 'c',
  node: 'n',
  pod,
  podName: 'web.1',
  container: 'main',
})

/** `outputs` has the log lines of the existing containers, by pod. */
const open = (
  directory: string,
  outputs: Record<string, readonly string[]>,
  isReadable: (pod: string) => boolean | null = () => true,
) => {
  const existing = new Map(Object.entries(outputs))
  const inner: Pick<Runtime, 'remove' | 'list' | 'runs' | 'logs'> = {
    remove: async ({ pod }) => void existing.delete(pod),
    list: async () => [],
    runs: async ({ pod }) => (existing.has(pod) ? ['run/1'] : []),
    async *logs({ pod }) {
      yield* (existing.get(pod) ?? []).map((line, atMs) => ({ atMs, stream: 'stdout' as const, line }))
    },
  }
  const runtime = withLogArchive(inner as Runtime, { directory, log: silentLog, isReadable, limits: LIMITS })
  const read = async (pod: string): Promise<readonly string[]> => {
    const [run] = await runtime.runs(keyOf(pod))
    if (run === undefined) return []
    const lines = runtime.logs(keyOf(pod), {
      run,
      follow: false,
      tail: null,
      signal: new AbortController().signal,
    })
    return (await Array.fromAsync(lines)).map(({ stream, line }) => (stream === 'gap' ? 'GAP' : line))
  }
  return { runtime, read, existing }
}

test('archived logs survive the container, a second removal and a daemon restart', async ({ directory }) => {
  const { runtime } = open(directory, { p1: ['one', 'two'] })
  await runtime.remove(keyOf('p1'))
  await runtime.remove(keyOf('p1'))
  assert.equal(await open(directory, {}).read('p1'), ['one', 'two'])
})

test('the archive limits lines, bytes and files, and drops the oldest first', async ({ directory }) => {
  const { runtime, read } = open(directory, { p1: ['one'], p2: [...'abcde'], p3: ['x'.repeat(95), 'end'] })
  for (const pod of ['p1', 'p2', 'p3']) await runtime.remove(keyOf(pod))
  assert.equal(await Promise.all(['p1', 'p2', 'p3'].map(read)), [[], ['GAP', 'c', 'd', 'e'], ['GAP', 'end']])
  assert.is(readdirSync(join(directory, 'archive')).length, 2)
})

test('archived logs are deleted when the cluster forgets their pod, but not while that is unknown', async ({
  directory,
}) => {
  await open(directory, { p1: ['one'] }).runtime.remove(keyOf('p1'))
  const starting = open(directory, {}, () => null)
  await starting.runtime.list()
  assert.equal(await starting.read('p1'), ['one'])
  const ready = open(directory, { p2: ['two'] }, () => false)
  assert.equal(await ready.read('p1'), [])
  await ready.runtime.remove(keyOf('p2'))
  await ready.runtime.list()
  assert.equal(readdirSync(join(directory, 'archive')), [])
})

test('a container is removed even if its logs cannot be archived', async ({ directory }) => {
  writeFileSync(join(directory, 'archive'), '')
  const { runtime, existing } = open(directory, { p1: ['one'] })
  await runtime.remove(keyOf('p1'))
  assert.is(existing.size, 0)
})

test.run()
