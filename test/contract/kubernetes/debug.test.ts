/** `kubectl debug`: ephemeral containers, which run while a client is attached. */
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ApiDeps } from '../../../node/api/deps.ts'
import type { SessionRequest } from '../../../node/runtime/session.ts'
import { scriptedSession } from '../../../node/runtime/sessions/scripted-session.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../../harness/api/client.ts'
import { until } from '../../harness/run-command.ts'

const debug = suite('kubectl debug')
debug.after.each(closeAll)

const PODS = '/api/v1/namespaces/default/pods'

type Pod = {
  readonly spec: { readonly ephemeralContainers?: readonly object[] }
  readonly status: {
    readonly ephemeralContainerStatuses?: readonly { readonly name: string; readonly state: object }[]
  }
}

const add = (endpoint: Endpoint, pod: string, container: object): Promise<ApiResponse> =>
  ask(endpoint, `${PODS}/${pod}/ephemeralcontainers`, {
    method: 'PATCH',
    headers: { 'content-type': 'application/strategic-merge-patch+json' },
    body: { spec: { ephemeralContainers: [container] } },
  })

const TOOLS = { name: 'tools', image: 'busybox', command: ['ls'], stdin: true, targetContainerName: 'main' }

/** Starts a cluster with one running pod. `requests` records the opened sessions, each of which exits with code 3. */
const withPod = async () => {
  const name = 'web'
  const requests: SessionRequest[] = []
  const openSession: ApiDeps['openSession'] = async (request, { signal }) => {
    requests.push(request)
    return scriptedSession(async function* () {
      yield { type: 'data', stream: 'stdout', bytes: Buffer.from('files') }
      yield { type: 'exit', code: 3 }
    }, signal)
  }
  const cluster = await startApiCluster(['ash'], { openSession })
  const { local, world } = cluster
  const body = { metadata: { name }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
  await ask(local, PODS, { method: 'POST', body, headers: { 'content-type': 'application/json' } })
  world.settle()
  const [pod] = world.log.state.pods.values()
  const main = { name: 'main', image: 'nginx', runtimeId: 'a1', state: 'running', exitCode: null } as const
  world.report({ id: pod!.id, containers: [main] })
  const read = async (): Promise<Pod> => (await ask(local, `${PODS}/${name}`)).json()
  return { ...cluster, name, requests, read }
}

/** Returns the stdout received until the connection closes. */
const attach = async ({ remote, tokenFor }: ApiCluster, pod: string, container: string): Promise<string> => {
  const token = await tokenFor('operator', { grants: ['exec'] })
  const query = `container=${container}&stdin=true&stdout=true`
  const socket = new WebSocket(`ws://${remote.host}:${remote.port}${PODS}/${pod}/attach?${query}`, {
    protocols: ['v4.channel.k8s.io'],
    headers: { authorization: `Bearer ${token}` },
  } as never)
  socket.binaryType = 'arraybuffer'
  const stdout: string[] = []
  socket.addEventListener('message', ({ data }) => {
    const [channel, ...bytes] = new Uint8Array(data as ArrayBuffer)
    if (channel === 1) stdout.push(Buffer.from(bytes).toString())
  })
  await once(socket as never, 'close')
  return stdout.join('')
}

debug('an ephemeral container is added to a pod, and starts when a client attaches', async () => {
  const cluster = await withPod()
  const { local, name, requests, read } = cluster
  const added = await add(local, name, TOOLS)
  assert.is(added.status, 200, added.text)
  const shown = await read()
  assert.equal(shown.spec.ephemeralContainers, [
    {
      ...TOOLS,
      imagePullPolicy: 'Always',
      resources: {},
      terminationMessagePath: '/dev/termination-log',
      terminationMessagePolicy: 'File',
    },
  ])
  assert.equal(Object.keys(shown.status.ephemeralContainerStatuses![0]!.state), ['running'])
  assert.equal(requests, [], 'the container has not started yet')

  assert.is(await attach(cluster, name, 'tools'), 'files')
  assert.equal(
    requests.map(({ type, container }) => [type, container]),
    [['debug', 'main']],
  )
  const { state } = (await read()).status.ephemeralContainerStatuses![0]!
  assert.is((state as { terminated: { exitCode: number } }).terminated.exitCode, 3)

  const isStored = (): boolean => cluster.world.log.state.objects.has('ephemeralcontainers/web')
  assert.ok(isStored(), 'the container is in the replicated state')
  await ask(local, `${PODS}/${name}?gracePeriodSeconds=0`, { method: 'DELETE' })
  await until('the row to be removed with the pod', 10_000, () => (isStored() ? null : true))
})

debug('a pod accepts several ephemeral containers, in order', async () => {
  const { local, name, read } = await withPod()
  for (const own of ['tools', 'a', 'z']) {
    const added = await add(local, name, { ...TOOLS, name: own })
    assert.is(added.status, 200, added.text)
  }
  const names = (await read()).status.ephemeralContainerStatuses?.map(status => status.name)
  assert.equal(names, ['tools', 'a', 'z'])
})

debug('ephemeral containers are immutable, and require a unique name and stdin', async () => {
  const { local, name } = await withPod()
  const messageOf = async (container: object): Promise<string> =>
    (await add(local, name, container)).json<{ message: string }>().message
  await add(local, name, TOOLS)
  assert.match(
    await messageOf({ name: 'tools', image: 'nginx' }),
    /spec\.ephemeralContainers: Forbidden: existing ephemeral containers "tools" may not be changed/,
  )
  assert.match(
    await messageOf({ ...TOOLS, name: 'main' }),
    /ephemeralContainers\[\d\]\.name: Duplicate value: "main"/,
  )
  assert.match(await messageOf({ ...TOOLS, name: 'b', stdin: false }), /use kubectl debug -i/)
})

debug.run()
