import { existsSync, mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createRetainedLogs, PART_BYTES, PARTS_MAX } from '../../../node/runtime/logs/retained-logs.ts'
import type { ContainerKey, LogLine } from '../../../node/runtime/runtime.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const story = suite<{ directory: string }>('output of earlier runs')
const KEY: ContainerKey = { cluster: 'c', node: 'n', pod: 'p1', podName: 'web.1', container: 'main' }
const NOW_MS = 1_800_000_000_000
const DAY_MS = 86_400_000

story.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-kept-'))
})
story.after.each(({ directory }) => rmSync(directory, { recursive: true, force: true }))

const open = (directory: string) =>
  createRetainedLogs({ directory, clock: virtualClock(NOW_MS), log: silentLog })

const logLines = (...lines: readonly string[]): LogLine[] =>
  lines.map((line, at) => ({ atMs: at, stream: at % 2 === 0 ? 'stdout' : 'stderr', line }))

async function* stream(lines: Iterable<LogLine>): AsyncGenerator<LogLine> {
  yield* lines
}

const collect = async (lines: AsyncIterable<LogLine>): Promise<LogLine[]> => {
  const all: LogLine[] = []
  for await (const line of lines) all.push(line)
  return all
}

story(
  'the logs of each run are retained exactly, including empty lines and unusual characters',
  async ({ directory }) => {
    const logs = open(directory)
    const first = logLines('one', '', 'drei\r ä\u0000 😀', '5 o x')
    await logs.keep(KEY, 'run/1', stream(first))
    await logs.keep(KEY, 'run 2', stream([]))
    assert.equal(await logs.runs(KEY), ['run/1', 'run 2'])
    assert.equal(await collect(logs.read(KEY, 'run/1', null)), first)
    assert.equal(await collect(logs.read(KEY, 'run/1', 1)), first.slice(-1))
    assert.equal(await collect(logs.read(KEY, 'run 2', null)), [])
    assert.equal(await collect(logs.read(KEY, 'other', null)), [])
  },
)

story('retaining a run again replaces its logs', async ({ directory }) => {
  const logs = open(directory)
  await logs.keep(KEY, '1', stream(logLines('cut off')))
  await open(directory).keep(KEY, '1', stream(logLines('whole')))
  assert.equal(await logs.runs(KEY), ['1'])
  assert.equal(await collect(logs.read(KEY, '1', null)), logLines('whole'))
})

story('the oldest lines across all runs are dropped first, and are counted', async ({ directory }) => {
  const logs = open(directory)
  const line = 'x'.repeat(PART_BYTES / 4)
  await logs.keep(KEY, '1', stream(logLines(line, line, line)))
  await logs.keep(KEY, '2', stream(logLines(...Array<string>(4 * PARTS_MAX).fill(line))))
  const lines = await collect(logs.read(KEY, '2', null))
  assert.equal(await logs.runs(KEY), ['2'])
  assert.is(lines[0]?.stream, 'gap')
  assert.is((lines[0]?.lostCount ?? 0) + lines.length - 1, 3 + 4 * PARTS_MAX)
  for (let run = 3; run < 3 + PARTS_MAX; run++) await logs.keep(KEY, String(run), stream(logLines('x')))
  await logs.keep(KEY, 'last', stream(logLines('y')))
  const [oldest = ''] = await logs.runs(KEY)
  assert.is((await logs.runs(KEY)).length, PARTS_MAX)
  const [gap] = await collect(logs.read(KEY, oldest, null))
  assert.is(gap?.lostCount, 3 + 4 * PARTS_MAX + 1)
})

story('logs whose stream breaks end with a gap marker', async ({ directory }) => {
  const logs = open(directory)
  const broken = async function* () {
    yield* logLines('one')
    throw new Error('the engine has gone')
  }
  await logs.keep(KEY, '1', broken())
  const lines = await collect(logs.read(KEY, '1', null))
  assert.equal(
    lines.map(({ stream: name, line }) => [name, line]),
    [
      ['stdout', 'one'],
      ['gap', 'the rest is missing: the engine has gone'],
    ],
  )
})

story('a disk error loses only the logs, and does not throw', async ({ directory }) => {
  const logs = createRetainedLogs({ directory: '/dev/null', clock: virtualClock(), log: silentLog })
  await logs.keep(KEY, '1', stream(logLines('x')))
  assert.equal(await logs.runs(KEY), [])
  assert.equal(readdirSync(directory), [])
})

story('orphaned logs are deleted unless they were written recently', async ({ directory }) => {
  const [old, recent, inUse] = ['p1', 'p2', 'p3'].map(pod => ({ ...KEY, pod }))
  assert.ok(old && recent && inUse)
  const folder = (key: ContainerKey) => join(directory, 'earlier', 'pods', key.pod, key.container)
  for (const key of [old, recent, inUse]) await open(directory).keep(key, '1', stream(logLines('x')))
  for (const key of [old, inUse]) utimesSync(folder(key), 0, 0)
  utimesSync(folder(recent), NOW_MS / 1_000, NOW_MS / 1_000)
  await open(directory).forgetStrays([inUse])
  assert.equal(
    [old, recent, inUse].map(key => existsSync(folder(key))),
    [false, true, true],
  )
  await open(directory).forget(inUse)
  assert.equal(readdirSync(join(directory, 'earlier', 'pods')), ['p2'])
})

story('logs of a container that never ran again expire without a daemon restart', async ({ directory }) => {
  const clock = virtualClock(NOW_MS)
  const logs = createRetainedLogs({ directory, clock, log: silentLog })
  await logs.forgetStrays([])
  await logs.keep(KEY, '1', stream(logLines('x')))
  const folder = join(directory, 'earlier', 'pods', KEY.pod, KEY.container)
  utimesSync(folder, NOW_MS / 1_000, NOW_MS / 1_000)
  clock.advance(6 * DAY_MS)
  await logs.forgetStrays([])
  assert.ok(existsSync(folder), 'a user may still want to read the logs')
  clock.advance(2 * DAY_MS)
  await logs.forgetStrays([])
  assert.not.ok(existsSync(folder))
})

story.run()
