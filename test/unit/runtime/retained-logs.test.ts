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

const said = (...lines: readonly string[]): LogLine[] =>
  lines.map((line, at) => ({ atMs: at, stream: at % 2 === 0 ? 'stdout' : 'stderr', line }))

async function* stream(lines: Iterable<LogLine>): AsyncGenerator<LogLine> {
  yield* lines
}

const collect = async (lines: AsyncIterable<LogLine>): Promise<LogLine[]> => {
  const all: LogLine[] = []
  for await (const line of lines) all.push(line)
  return all
}

story('each run is kept as it was, empty lines and strange characters too', async ({ directory }) => {
  const kept = open(directory)
  const first = said('one', '', 'drei\r ä\u0000 😀', '5 o x')
  await kept.keep(KEY, 'run/1', stream(first))
  await kept.keep(KEY, 'run 2', stream([]))
  assert.equal(await kept.runs(KEY), ['run/1', 'run 2'])
  assert.equal(await collect(kept.read(KEY, 'run/1', null)), first)
  assert.equal(await collect(kept.read(KEY, 'run/1', 1)), first.slice(-1))
  assert.equal(await collect(kept.read(KEY, 'run 2', null)), [])
  assert.equal(await collect(kept.read(KEY, 'other', null)), [])
})

story('a run that is kept twice takes its own place', async ({ directory }) => {
  const kept = open(directory)
  await kept.keep(KEY, '1', stream(said('cut off')))
  await open(directory).keep(KEY, '1', stream(said('whole')))
  assert.equal(await kept.runs(KEY), ['1'])
  assert.equal(await collect(kept.read(KEY, '1', null)), said('whole'))
})

story('the oldest lines go first, over all runs, and are counted', async ({ directory }) => {
  const kept = open(directory)
  const line = 'x'.repeat(PART_BYTES / 4)
  await kept.keep(KEY, '1', stream(said(line, line, line)))
  await kept.keep(KEY, '2', stream(said(...Array<string>(4 * PARTS_MAX).fill(line))))
  const lines = await collect(kept.read(KEY, '2', null))
  assert.equal(await kept.runs(KEY), ['2'])
  assert.is(lines[0]?.stream, 'gap')
  assert.is((lines[0]?.lostCount ?? 0) + lines.length - 1, 3 + 4 * PARTS_MAX)
  for (let run = 3; run < 3 + PARTS_MAX; run++) await kept.keep(KEY, String(run), stream(said('x')))
  await kept.keep(KEY, 'last', stream(said('y')))
  const [oldest = ''] = await kept.runs(KEY)
  assert.is((await kept.runs(KEY)).length, PARTS_MAX)
  const [gap] = await collect(kept.read(KEY, oldest, null))
  assert.is(gap?.lostCount, 3 + 4 * PARTS_MAX + 1)
})

story('output that breaks off says so at its end', async ({ directory }) => {
  const kept = open(directory)
  const broken = async function* () {
    yield* said('one')
    throw new Error('the engine has gone')
  }
  await kept.keep(KEY, '1', broken())
  const lines = await collect(kept.read(KEY, '1', null))
  assert.equal(
    lines.map(({ stream: name, line }) => [name, line]),
    [
      ['stdout', 'one'],
      ['gap', 'the rest is missing: the engine has gone'],
    ],
  )
})

story('a disk that refuses costs the output and nothing else', async ({ directory }) => {
  const kept = createRetainedLogs({ directory: '/dev/null', clock: virtualClock(), log: silentLog })
  await kept.keep(KEY, '1', stream(said('x')))
  assert.equal(await kept.runs(KEY), [])
  assert.equal(readdirSync(directory), [])
})

story('what nobody looks after any more goes, but not what was written of late', async ({ directory }) => {
  const [old, late, wanted] = ['p1', 'p2', 'p3'].map(pod => ({ ...KEY, pod }))
  assert.ok(old && late && wanted)
  const folder = (key: ContainerKey) => join(directory, 'earlier', 'pods', key.pod, key.container)
  for (const key of [old, late, wanted]) await open(directory).keep(key, '1', stream(said('x')))
  for (const key of [old, wanted]) utimesSync(folder(key), 0, 0)
  utimesSync(folder(late), NOW_MS / 1_000, NOW_MS / 1_000)
  await open(directory).forgetStrays([wanted])
  assert.equal(
    [old, late, wanted].map(key => existsSync(folder(key))),
    [false, true, true],
  )
  await open(directory).forget(wanted)
  assert.equal(readdirSync(join(directory, 'earlier', 'pods')), ['p2'])
})

story('a container whose next run never came is forgotten while the program runs', async ({ directory }) => {
  const clock = virtualClock(NOW_MS)
  const kept = createRetainedLogs({ directory, clock, log: silentLog })
  await kept.forgetStrays([])
  await kept.keep(KEY, '1', stream(said('x')))
  const folder = join(directory, 'earlier', 'pods', KEY.pod, KEY.container)
  utimesSync(folder, NOW_MS / 1_000, NOW_MS / 1_000)
  clock.advance(6 * DAY_MS)
  await kept.forgetStrays([])
  assert.ok(existsSync(folder), 'a person may still want to read it')
  clock.advance(2 * DAY_MS)
  await kept.forgetStrays([])
  assert.not.ok(existsSync(folder))
})

story.run()
