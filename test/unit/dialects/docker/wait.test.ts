/** `docker wait` returns for containers that exit or are removed before the response is read. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { waitForExit } from '../../../../node/dialects/docker/sessions/routes-attach.ts'
import type { NodeId, Pod, PodState } from '../../../../scheduler/index.ts'
import { AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'
import { fakeLog } from '../../../harness/fake-consensus.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'
import { UNSCOPED } from './world.ts'

const TIMEOUT_MS = 5_000
const CHANGES_KEPT_MAX = 10

/** Creates a standalone container without starting it. */
const start = (log = fakeLog()) => {
  const world = apiWorld(['ash'], log)
  const { consensus } = world.deps('ash')
  const gateway = createGateway({ consensus, clock: virtualClock(AT_MS) })
  const base = spec('once')
  const pod = { ...base.pod, keepContainers: true as const }
  const restart = { ...base.restart, policy: 'never' as const }
  log.commit({
    type: 'workload/Apply',
    spec: { ...base, pod, restart },
    checkIndex: null,
    stopped: true,
    atMs: AT_MS,
  })
  const wait = (condition: string): AsyncGenerator<string> => {
    const container = findContainer(log.state, 'once', UNSCOPED)
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    return waitForExit({ gateway }, container, { query: { condition }, signal })
  }
  const begin = (): Pod => {
    log.commit({ type: 'workload/Restart', name: 'once', atMs: AT_MS })
    world.settle()
    return [...log.state.pods.values()].at(-1)!
  }
  const end = ({ id }: Pod, state: PodState, exitCode: number): void => {
    const status = { name: 'main', image: 'nginx', runtimeId: 'c1', state: 'exited', exitCode } as const
    world.report({ id, state, containers: [status] })
  }
  const remove = (): void => void log.commit({ type: 'workload/Remove', name: 'once', atMs: AT_MS })
  return { log, wait, begin, end, remove }
}

const codeIn = async (lines: AsyncGenerator<string>): Promise<number | undefined> => {
  const { value } = await lines.next()
  return value === undefined ? undefined : JSON.parse(value).StatusCode
}

test('wait returns the exit code of a container that starts and exits before the response is read', async () => {
  for (const condition of ['next-exit', 'removed']) {
    const { wait, begin, end, remove } = start()
    const lines = wait(condition)
    end(begin(), 'failed', 3)
    if (condition === 'removed') remove()
    assert.is(await codeIn(lines), 3, condition)
  }
})

test('wait returns if the container is removed before the response is read', async () => {
  const { wait, remove } = start()
  const lines = wait('removed')
  remove()
  assert.is(await codeIn(lines), 0)
})

test('wait returns even if the removal was already dropped from the change log', async () => {
  const { log, wait, begin, remove, end } = start(fakeLog({ changesKeptMax: CHANGES_KEPT_MAX }))
  const pod = begin()
  const lines = wait('removed')
  end(pod, 'failed', 3)
  remove()
  const id = 'peer-ash' as NodeId
  for (let count = 0; count < CHANGES_KEPT_MAX; count++) {
    log.commit({ type: 'node/Drain', id, atMs: AT_MS })
    log.commit({ type: 'node/Activate', id, atMs: AT_MS })
  }
  assert.ok((await codeIn(lines)) !== undefined, 'wait returns')
})

test.run()
