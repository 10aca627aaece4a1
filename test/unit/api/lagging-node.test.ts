/** A client may send its next request to a node that has not applied the last one yet. */
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../node/api/manifests/json.ts'
import { restoreState, type State, snapshotOf } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask, type Endpoint } from '../../harness/api/client.ts'
import { APPS, deployment } from './kubernetes/controllers/cluster.ts'

const { world, directory } = await startApiCluster(['ash', 'birch'])
const [ash, birch] = ['ash', 'birch'].map(
  (name): Endpoint => ({ socketPath: join(directory, `${name}.sock`) }),
)
test.after(closeAll)

const DEPLOYMENTS = `${APPS}/deployments`

const send = async (
  door: Endpoint,
  status: number,
  method: string,
  path: string,
  body?: unknown,
): Promise<void> => {
  const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
  const answer = await ask(door, path, { method, headers, ...(body === undefined ? {} : { body }) })
  assert.is(answer.status, status, `${method} ${path} answers ${answer.text}`)
}

/** Birch has the state of before `act` until it asks the leader for the newest one, or writes. */
const whileBirchLags = async (act: () => Promise<void>): Promise<void> => {
  const { consensus } = world.deps('birch')
  const { state, barrier, submit } = consensus
  let old: State | null = restoreState(snapshotOf(state()))
  Object.assign(consensus, {
    state: () => old ?? state(),
    barrier: (...input: Parameters<typeof barrier>) => {
      old = null
      return barrier(...input)
    },
    submit: (...input: Parameters<typeof submit>) => {
      old = null
      return submit(...input)
    },
  })
  await act().finally(() => Object.assign(consensus, { state, barrier, submit }))
}

const countOf = (name: string): number | undefined => world.log.state.workloads.get(name)?.spec.count

test('an object that another node has just created can be changed', () =>
  whileBirchLags(async () => {
    await send(ash!, 201, 'POST', DEPLOYMENTS, deployment({}, 'web'))
    await send(birch!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 3 } })
    assert.is(countOf('web'), 3)
  }))

test('a value that another node has just replaced is written again', () =>
  whileBirchLags(async () => {
    await send(ash!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 5 } })
    await send(birch!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 3 } })
    assert.is(countOf('web'), 3)
  }))

test('fields that another node has just changed stay', () =>
  whileBirchLags(async () => {
    await send(ash!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 7 } })
    await send(birch!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { metadata: { labels: { tier: 'front' } } })
    assert.is(countOf('web'), 7)
  }))

test('the name of an object that another node has just removed is free', () =>
  whileBirchLags(async () => {
    await send(ash!, 200, 'DELETE', `${DEPLOYMENTS}/web`)
    await send(birch!, 201, 'POST', DEPLOYMENTS, deployment({ replicas: 2 }, 'web'))
    assert.is(countOf('web'), 2)
  }))

test('a refusal stays one, and the body is read once', () =>
  whileBirchLags(async () => {
    await send(ash!, 201, 'POST', DEPLOYMENTS, deployment({}, 'other'))
    await send(birch!, 409, 'POST', DEPLOYMENTS, deployment({}, 'web'))
    const invalid: JsonMap = deployment({ replicas: -1 }, 'third')
    await send(birch!, 422, 'POST', DEPLOYMENTS, invalid)
  }))

test.run()
