import { spawn } from 'node:child_process'
import {
  appendFileSync,
  mkdtempSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { LINE_BYTES_MAX } from '../../../node/runtime/logs/text-lines.ts'
import { LOG_BYTES_MAX, readLogs, rotate } from '../../../node/runtime/process/logs.ts'
import type { LogLine } from '../../../node/runtime/runtime.ts'
import { until } from '../../harness/run-command.ts'

const story = suite<{ folder: string }>('process logs')
const { PATH } = process.env

story.before.each(context => {
  context.folder = mkdtempSync(join(tmpdir(), 'tutti-output-'))
})
story.after.each(({ folder }) => {
  process.env.PATH = PATH
  rmSync(folder, { recursive: true, force: true })
})

const write = (folder: string, text: string) => appendFileSync(join(folder, 'stdout.log'), text)

const readAll = async (
  folder: string,
  over: { tail?: number | null; sinceMs?: number; follow?: boolean; isRunning?: () => boolean } = {},
): Promise<LogLine[]> => {
  const { signal } = new AbortController()
  const lines: LogLine[] = []
  const options = { follow: false, tail: null, signal, clock: systemClock(), isRunning: () => false, ...over }
  for await (const line of readLogs(folder, options)) lines.push(line)
  return lines
}

const read = async (folder: string, tail: number | null): Promise<string[]> =>
  (await readAll(folder, { tail })).map(({ line }) => line)

const numbered = (from: number, end: number): string[] =>
  Array.from({ length: end - from }, (_, n) => `line ${from + n}`)

const bytesOnDisk = (folder: string): number => statSync(join(folder, 'stdout.log')).blocks * 512

/** Asserts that every line from 0 to `count` appears once and in order, or is counted as missing. */
const assertComplete = (lines: readonly LogLine[], count: number): void => {
  let next = 0
  for (const { line, lostCount } of lines) {
    if (lostCount === undefined && line !== `line ${next}`) assert.unreachable(`${line} instead of ${next}`)
    next += lostCount ?? 1
  }
  assert.is(next, count)
}

story(
  'the tail is exact across chunks, and includes a file rotated by an older version',
  async ({ folder }) => {
    const lines = numbered(0, 20_000)
    write(folder, `${lines.slice(0, 12_000).join('\n')}\n`)
    renameSync(join(folder, 'stdout.log'), join(folder, 'stdout.log.1'))
    write(folder, `${lines.slice(12_000).join('\n')}\n`)
    for (const tail of [0, 3, 7_500, 15_000, 1_000_000]) {
      const expected = tail === 0 ? [] : lines.slice(-tail)
      assert.ok((await read(folder, tail)).join() === expected.join(), `the last ${tail} lines`)
    }
    assertComplete(await readAll(folder), 20_000)
    await rotate(folder, 100_000)
    assertComplete(await readAll(folder), 20_000)
  },
)

story('an unterminated last line and an empty line both count as lines', async ({ folder }) => {
  write(folder, 'one\n\nthree')
  assert.equal(await read(folder, null), ['one', '', 'three'])
  assert.equal(await read(folder, 2), ['', 'three'])
})

story('a long line is returned whole, and is split at LINE_BYTES_MAX to bound memory', async ({ folder }) => {
  write(folder, `${'x'.repeat(100_000)}\n${'y'.repeat(LINE_BYTES_MAX + 1)}`)
  assert.equal(
    (await read(folder, null)).map(line => line.length),
    [100_000, LINE_BYTES_MAX, 1],
  )
})

story(
  'rotation frees the disk space above the cap, and a gap line counts the missing lines',
  async ({ folder }) => {
    write(folder, `${numbered(0, 20_000).join('\n')}\n`)
    await rotate(folder, 50_000)
    assert.ok(bytesOnDisk(folder) < 60_000, `${bytesOnDisk(folder)} bytes are left`)
    const lines = await readAll(folder)
    assertComplete(lines, 20_000)
    assert.is(lines[0]?.stream, 'gap')
    assert.is(lines[0]?.line, `${lines[0]?.lostCount} lines are missing here`)
    assert.equal(await read(folder, 2), ['line 19998', 'line 19999'])
  },
)

/** Runs a process that prints as fast as it can, while its log is rotated continuously. */
const flood = async (folder: string, count: number) => {
  const out = openSync(join(folder, 'stdout.log'), 'a')
  const child = spawn('seq', ['-f', 'line %.0f', '0', String(count - 1)], {
    stdio: ['ignore', out, 'ignore'],
  })
  let isRunning = true
  child.once('exit', () => {
    isRunning = false
  })
  const followed = readAll(folder, { follow: true, isRunning: () => isRunning })
  while (isRunning) await rotate(folder, 50_000)
  await rotate(folder, 50_000)
  return { followed: await followed, kept: await readAll(folder) }
}

story('no line of a busy process is lost without being counted', async ({ folder }) => {
  const { followed, kept } = await flood(folder, 100_000)
  assertComplete(followed, 100_000)
  assertComplete(kept, 100_000)
  assert.ok(bytesOnDisk(folder) < 200_000)
})

story('without hole punching, rotation continues in an empty file', async ({ folder }) => {
  process.env.PATH = '/nowhere'
  for (let n = 0; n < 10; n++) {
    write(folder, `${numbered(n * 1_000, n * 1_000 + 1_000).join('\n')}\n`)
    await rotate(folder, 8_000)
    assertComplete(await readAll(folder), n * 1_000 + 1_000)
    assert.ok(bytesOnDisk(folder) < 40_000)
  }
})

story('a follower misses no line during rotation', async ({ folder }) => {
  for (const path of [PATH, '/nowhere']) {
    process.env.PATH = path
    let isRunning = true
    const seen: string[] = []
    const { signal } = new AbortController()
    const following = Promise.withResolvers<void>()
    // The reader first asks once it has found the end of the file.
    const askIsRunning = (): boolean => {
      following.resolve()
      return isRunning
    }
    const options = { follow: true, tail: 0, signal, clock: systemClock(), isRunning: askIsRunning }
    const writing = (async () => {
      await following.promise
      for (let n = 0; n < 50; n += 10) {
        write(
          folder,
          numbered(n, n + 10)
            .map(line => `${line} ${'z'.repeat(300)}\n`)
            .join(''),
        )
        await rotate(folder, 4_000)
        await until('the written lines', 5_000, () => (seen.length === n + 10 ? true : null))
      }
      write(folder, 'the end')
      isRunning = false
    })()
    for await (const { line } of readLogs(folder, options)) seen.push(line.split(' z')[0] ?? '')
    await writing
    assert.equal(seen, [...numbered(0, 50), 'the end'])
    write(folder, '\n')
  }
})

story('a line has the same timestamp on every read, and sinceMs omits older lines', async ({ folder }) => {
  const path = join(folder, 'stdout.log')
  const atMs = [1_000_000, 2_000_000]
  for (const [at, ms] of atMs.entries()) {
    write(folder, `early ${at}\n`)
    utimesSync(path, ms / 1_000, ms / 1_000)
    await readAll(folder)
  }
  write(folder, 'late\nwithout an end')
  const first = await readAll(folder)
  assert.equal(
    first.slice(0, 2).map(line => line.atMs),
    atMs,
  )
  await rotate(folder)
  write(folder, ', later\n')
  assert.equal((await readAll(folder)).slice(0, 3), first.slice(0, 3))
  const since = await readAll(folder, { sinceMs: 2_000_000 })
  assert.equal(
    since.map(({ line }) => line),
    ['early 1', 'late', 'without an end, later'],
  )
})

story(
  'a log that outgrew the cap while the daemon was down is read and rotated within bounds',
  async ({ folder }) => {
    write(folder, 'first\n')
    // A sparse file, because only its length matters.
    truncateSync(join(folder, 'stdout.log'), 4 * LOG_BYTES_MAX)
    write(folder, '\nlast\n')
    assert.equal(await read(folder, 1), ['last'])
    await rotate(folder)
    const lines = await read(folder, null)
    assert.is(lines.at(-1), 'last')
    assert.ok(lines.reduce((sum, line) => sum + line.length, 0) <= 2 * LOG_BYTES_MAX)
  },
)

story('after a flood, rotation keeps little on disk and estimates the missing lines', async ({ folder }) => {
  const line = 'a line of the flood'
  const lineCount = 2_000_000
  write(folder, `${line}\n`.repeat(lineCount))
  assert.is(await rotate(folder, 50_000), true)
  assert.ok(bytesOnDisk(folder) < 100_000, `${bytesOnDisk(folder)} bytes`)
  const lines = await readAll(folder)
  const missing = lines[0]?.lostCount ?? 0
  assert.ok(Math.abs(missing + lines.length - 1 - lineCount) < lineCount / 1_000, `${missing} are missing`)
  assert.is(lines.at(-1)?.line, line)
  assert.is(await rotate(folder, 50_000), false)
})

story.run()
