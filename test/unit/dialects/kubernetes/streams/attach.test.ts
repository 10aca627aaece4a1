/** `kubectl attach` and `kubectl run` with containers that are starting, running or terminated. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { SessionRequest } from '../../../../../node/runtime/session.ts'
import { scriptedSession } from '../../../../../node/runtime/sessions/scripted-session.ts'
import type { ContainerStatus } from '../../../../../scheduler/index.ts'
import { bearer, closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { UPGRADE_HEADERS } from '../../../../harness/api/disconnects/requests.ts'

test.after(closeAll)

const PODS = '/api/v1/namespaces/default/pods'
const ATTACH = `${PODS}/box/attach?stdout=1&stderr=1`

const withPod = async () => {
  const requests: SessionRequest[] = []
  const { local, remote, world, tokenFor } = await startApiCluster(['ash'], {
    openSession: async (request, { signal }) => {
      requests.push(request)
      return scriptedSession(async function* () {
        yield { type: 'exit', code: 0 }
      }, signal)
    },
  })
  const body = { metadata: { name: 'box' }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
  await ask(local, PODS, { method: 'POST', body })
  world.settle()
  const [pod] = world.log.state.pods.values()
  const main = { name: 'main', image: 'nginx', runtimeId: 'a1', exitCode: null } as const
  const is = (status: Partial<ContainerStatus> & Pick<ContainerStatus, 'state'>): void =>
    world.report({ id: pod!.id, containers: [{ ...main, ...status }] })
  const headers = bearer(await tokenFor('admin')).headers
  /** Attaches, and resolves with the channel number of each message. */
  const attach = async (userAgent = 'node'): Promise<readonly number[]> => {
    const socket = new WebSocket(`ws://${remote.host}:${remote.port}${ATTACH}`, {
      protocols: ['v4.channel.k8s.io'],
      headers: { ...headers, 'user-agent': userAgent },
    } as never)
    const channels: number[] = []
    socket.binaryType = 'arraybuffer'
    socket.addEventListener('message', ({ data }) => channels.push(new Uint8Array(data)[0]!))
    await new Promise(closed => socket.addEventListener('close', closed))
    return channels
  }
  return { local, world, pod: pod!, requests, is, attach, nowMs: world.deps('ash').clock.wallMs() }
}

test('attaching to a container that is not running fails, so that kubectl falls back to its logs', async () => {
  const { local, world, pod, requests, is } = await withPod()
  const refusal = async (): Promise<readonly [number, string]> => {
    const { status, text } = await ask(local, ATTACH, { headers: UPGRADE_HEADERS.at(-1)! })
    return [status, (JSON.parse(text) as { readonly message: string }).message]
  }
  const expected = [404, 'container main not found in pod box_default']
  is({ state: 'waiting' })
  assert.equal(await refusal(), expected, 'it is starting or restarting')
  is({ state: 'exited', exitCode: 0 })
  assert.equal(await refusal(), expected, 'it has exited')
  world.report({ id: pod.id, state: 'succeeded' })
  assert.equal(await refusal(), expected, 'its pod has terminated')
  assert.equal(requests, [])
})

test('a client that attaches right after the start gets the output from the beginning', async () => {
  const { requests, is, attach, nowMs } = await withPod()
  is({ state: 'running', startedAtMs: nowMs - 1_000 })
  await attach()
  is({ state: 'running', startedAtMs: nowMs - 60_000 })
  await attach()
  assert.equal(
    requests.map(request => request.type === 'attach' && request.fromStart),
    [true, false],
  )
})

test('client-go gets no empty first message, which it would log as an unknown stream', async () => {
  const { is, attach, nowMs } = await withPod()
  is({ state: 'running', startedAtMs: nowMs })
  const [STDOUT, OUTCOME] = [1, 3]
  assert.equal(await attach(), [STDOUT, OUTCOME])
  assert.equal(await attach('kubectl/v1.32.3 (linux/amd64) kubernetes/32cc146'), [OUTCOME])
})

test.run()
