import { Readable } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { fetchCurrentRun, recordLastExit } from '../../../../node/runtime/docker/runs.ts'
import type { Engine } from '../../../../node/runtime/engine/client.ts'

const NEVER = '0001-01-01T00:00:00Z'
const at = (seconds: number): string => new Date(seconds * 1_000).toISOString()

/** A fake engine with one container, whose state and log lines the test sets. */
const engineWith = () => {
  const state = { Running: false, StartedAt: NEVER, FinishedAt: NEVER }
  const lines: string[] = []
  const container = { inspect: async () => ({ State: state, Config: { Tty: true } }) }
  const engine = {
    call: (_what: string, act: (signal: AbortSignal) => unknown) => act(new AbortController().signal),
    stream: async () => Readable.from(lines.map(line => Buffer.from(`${line}\n`))),
    docker: { getContainer: () => container, version: async () => ({}) },
  }
  return { state, lines, engine: engine as unknown as Engine }
}

test('output that a busy engine timestamps before the start belongs to the run', async () => {
  const { state, engine } = engineWith()
  await recordLastExit(engine, 'db', true)
  Object.assign(state, { Running: true, StartedAt: at(100) })
  assert.is((await fetchCurrentRun(engine, 'db')).fromMs, 0)
  Object.assign(state, { Running: false, FinishedAt: at(101) })
  assert.is((await fetchCurrentRun(engine, 'db')).fromMs, 0, 'also after the run has exited')
})

test('output of the previous run is excluded, even after the current run has exited', async () => {
  const { state, engine } = engineWith()
  Object.assign(state, { StartedAt: at(100), FinishedAt: at(101) })
  await recordLastExit(engine, 'db', false)
  Object.assign(state, { StartedAt: at(200), FinishedAt: at(201) })
  assert.equal(await fetchCurrentRun(engine, 'db'), { startedAtMs: 200_000, fromMs: 101_001 })
})

test('output that a busy engine timestamps after the exit belongs to the run that exited', async () => {
  const { state, lines, engine } = engineWith()
  Object.assign(state, { StartedAt: at(100), FinishedAt: at(101) })
  lines.push(`${at(101.02)} hello`)
  await recordLastExit(engine, 'db', false)
  Object.assign(state, { Running: true, StartedAt: at(102) })
  assert.is((await fetchCurrentRun(engine, 'db')).fromMs, 101_021)
  Object.assign(state, { Running: false, FinishedAt: at(103) })
  assert.is((await fetchCurrentRun(engine, 'db')).fromMs, 101_021, 'also after the next run has exited')
})

test.run()
