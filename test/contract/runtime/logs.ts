/** What log followers rely on to resume after an interruption. Part of the contract of node/runtime/runtime.ts. */
import * as assert from 'uvu/assert'
import type { LogLine } from '../../../node/runtime/runtime.ts'
import { eventually } from '../runtime-ports.ts'
import { prepared, type RuntimeSuite } from '../runtime-suite.ts'

export const logStories = (story: RuntimeSuite): void => {
  story('a line has the same timestamp on every read, and sinceMs returns all newer lines', async context => {
    const { runtime, make } = context
    const run = await prepared(
      runtime,
      make(['sh', '-c', 'echo early; sleep 4; echo late; echo late too >&2; exec sleep 1000']),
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
