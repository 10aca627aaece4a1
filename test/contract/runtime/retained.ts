/** Retained containers, which outlive their pods and keep their files and exit codes. */
import * as assert from 'uvu/assert'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import { COMMANDS, prepared, type RuntimeSuite } from '../runtime-suite.ts'

const GRACE_MS = 5_000

const retained = (run: ContainerRun): ContainerRun => ({
  ...run,
  pod: { ...run.pod, sandbox: { hostname: run.key.podName }, keepsContainers: true },
})

const listed = async (runtime: Runtime, { key }: ContainerRun) =>
  (await runtime.list())
    .filter(({ key: { pod } }) => pod === key.pod)
    .map(({ runtimeId, state, exitCode }) => ({ runtimeId, state, exitCode }))

const isOpen = async (runtime: Runtime, { key }: ContainerRun): Promise<boolean> =>
  (await runtime.openPods()).some(({ pod }) => pod === key.pod)

export const retainedStories = (story: RuntimeSuite): void => {
  story('a retained container outlives its pod, and restarts with the next one', async context => {
    const { runtime, make, fixture } = context
    const run = await prepared(runtime, retained(make(COMMANDS.sleep)))
    const first = await runtime.start(run)
    assert.is((await runtime.stop(run.key, GRACE_MS))?.exitCode, 143, 'the stop returns the exit code')
    await runtime.closePod(run.key)
    const ended = [{ runtimeId: first.runtimeId, state: 'exited', exitCode: 143 }]
    assert.equal(await listed(runtime, run), ended, 'the container is listed as exited')
    assert.not(await isOpen(runtime, run), 'the pod is closed')
    const later = await fixture.open({ cluster: run.key.cluster, node: run.key.node })
    assert.equal(await listed(later, run), ended, 'a restarted daemon finds the container')
    const second = await later.start(run)
    assert.is.not(second.runtimeId, first.runtimeId, 'each run has its own id')
    assert.equal(await listed(runtime, run), [
      { runtimeId: second.runtimeId, state: 'running', exitCode: null },
    ])
    await later.remove(run.key)
    await later.closePod(run.key)
    assert.equal([await listed(runtime, run), await isOpen(runtime, run)], [[], false])
    await later.close()
  })

  story('stopping an unknown container returns null', async ({ runtime, make }) => {
    assert.is(await runtime.stop(make(COMMANDS.sleep).key, 100), null)
  })
}

/** Tests for runtimes whose containers have real files and logs. */
export const retainedFileStories = (story: RuntimeSuite): void => {
  story('a retained container keeps its files and logs across runs', async ({ runtime, make }) => {
    const script = 'echo run >> count; wc -l < count; exec sleep 1000'
    const run = await prepared(runtime, retained(make(['sh', '-c', script])))
    const signal = new AbortController().signal
    const linesOf = async (id: string): Promise<readonly string[]> => {
      const lines: string[] = []
      for await (const { line } of runtime.logs(run.key, { run: id, follow: false, tail: null, signal }))
        lines.push(line.trim())
      return lines
    }
    for (const count of [1, 2, 3]) {
      const { runtimeId } = await runtime.start(run)
      const untilMs = performance.now() + GRACE_MS
      while ((await linesOf(runtimeId)).length === 0 && performance.now() < untilMs);
      assert.equal(await linesOf(runtimeId), [String(count)], 'the logs of this run only')
      await runtime.stop(run.key, GRACE_MS)
      await runtime.closePod(run.key)
      const all = []
      for (const id of await runtime.runs(run.key)) all.push(...(await linesOf(id)))
      assert.equal(all, ['1', '2', '3'].slice(0, count), 'the logs of all runs')
    }
    await runtime.remove(run.key)
    await runtime.closePod(run.key)
  })
}
