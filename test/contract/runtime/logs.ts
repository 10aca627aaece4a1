/** What log followers rely on to resume after an interruption. Part of the contract of node/runtime/runtime.ts. */
import * as assert from 'uvu/assert'
import type { ContainerRun, LogLine, Runtime } from '../../../node/runtime/runtime.ts'
import { eventually } from '../runtime-ports.ts'
import { COMMANDS, prepared, type RuntimeSuite, WAIT_STEP } from '../runtime-suite.ts'

const proceed = (runtime: Runtime, { key }: ContainerRun): Promise<unknown> =>
  runtime.exec(key, COMMANDS.proceed, { timeoutMs: 30_000 })

export const logStories = (story: RuntimeSuite): void => {
  story('a line has the same timestamp on every read, and sinceMs returns all newer lines', async context => {
    const { runtime, make } = context
    const run = await prepared(
      runtime,
      make(['sh', '-c', `echo early; ${WAIT_STEP}; sleep 4; echo late; echo late too >&2; exec sleep 1000`]),
    )
    await runtime.start(run)
    const { signal } = new AbortController()
    const read = async (sinceMs = 0): Promise<readonly LogLine[]> => {
      const lines: LogLine[] = []
      const since = sinceMs === 0 ? {} : { sinceMs }
      for await (const line of runtime.logs(run.key, { follow: false, tail: null, signal, ...since }))
        lines.push(line)
      return lines
    }
    await eventually('the first line', async () => (await read()).length === 1)
    const [early] = await read()
    await proceed(runtime, run)
    await eventually('all lines', async () => (await read()).length === 3)
    const all = await read()
    assert.equal(all[0], early)
    const lateMs = Math.min(...all.slice(1).map(({ atMs }) => atMs))
    assert.ok(lateMs - (early?.atMs ?? 0) > 2_000, `the lines are ${lateMs - (early?.atMs ?? 0)} ms apart`)
    assert.equal(
      (await read(lateMs)).filter(({ atMs }) => atMs >= lateMs),
      all.slice(1),
    )
    assert.not.ok((await read(lateMs)).some(({ line }) => line === 'early'))
  })
}

export const followStories = (story: RuntimeSuite): void => {
  story('following logs stops when it is aborted', async ({ runtime, make }) => {
    const run = await prepared(runtime, make(COMMANDS.talk))
    await runtime.start(run)
    const abort = new AbortController()
    const seen: string[] = []
    for await (const { line, stream } of runtime.logs(run.key, {
      follow: true,
      tail: null,
      signal: abort.signal,
    })) {
      seen.push(`${stream} ${line}`)
      if (seen.length === 3) abort.abort()
      else await proceed(runtime, run)
    }
    assert.equal(seen, ['stdout one', 'stderr two', 'stdout three'])
  })
}

/** For engines, which store a long line in pieces. */
export const longLineStories = (story: RuntimeSuite): void => {
  story('long log lines are returned whole, and the tail counts lines', async ({ runtime, make }) => {
    const long = 'head -c 50000 /dev/zero | tr "\\0"'
    const script = `echo one; ${long} x; echo; ${WAIT_STEP}; ${long} y >&2; echo >&2; ${WAIT_STEP}; echo; echo two`
    const run = await prepared(runtime, make(['sh', '-c', `${script}; exec sleep 1000`]))
    await runtime.start(run)
    const signal = new AbortController().signal
    const expected = ['one', 'x'.repeat(50_000), 'y'.repeat(50_000), '', 'two']
    for (const last of [expected[1], expected[2], expected[4]]) {
      await eventually('the next line', async () => {
        const lines = await Array.fromAsync(runtime.logs(run.key, { follow: false, tail: null, signal }))
        return lines.at(-1)?.line === last
      })
      if (last !== 'two') await proceed(runtime, run)
    }
    await runtime.stop(run.key, 5_000)
    for (const tail of [null, 5, 4, 3, 1, 0]) {
      const lines: string[] = []
      for await (const { line } of runtime.logs(run.key, { follow: false, tail, signal })) lines.push(line)
      assert.equal(
        lines.map(line => `${line[0]} ${line.length}`),
        expected.slice(5 - (tail ?? 5)).map(line => `${line[0]} ${line.length}`),
        `the last ${tail} lines`,
      )
    }
  })
}
