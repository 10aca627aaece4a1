/** `kubectl debug`: a container that a client adds to a pod, and that runs while it is attached. */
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

const add = (door: Endpoint, pod: string, container: object): Promise<ApiResponse> =>
  ask(door, `${PODS}/${pod}/ephemeralcontainers`, {
    method: 'PATCH',
    headers: { 'content-type': 'application/strategic-merge-patch+json' },
    body: { spec: { ephemeralContainers: [container] } },
  })

const TOOLS = { name: 'tools', image: 'busybox', command: ['ls'], stdin: true, targetContainerName: 'main' }

/** With a pod that runs, and the sessions that are asked for. Each ends with the code 3. */
const withPod = async () => {
  const name = 'web'
  const asked: SessionRequest[] = []
  const openSession: ApiDeps['openSession'] = async (request, { signal }) => {
    asked.push(request)
    return scriptedSession(async function* () {
      yield { type: 'data', stream: 'stdout', bytes: Buffer.from('files') }
      yield { type: 'exit', code: 3 }
    }, signal)
  }
  const made = await startApiCluster(['ash'], { openSession })
  const { local, world } = made
  const body = { metadata: { name }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
  await ask(local, PODS, { method: 'POST', body, headers: { 'content-type': 'application/json' } })
  world.settle()
  const [pod] = world.log.state.pods.values()
  const main = { name: 'main', image: 'nginx', runtimeId: 'a1', state: 'running', exitCode: null } as const
  world.report({ id: pod!.id, containers: [main] })
  const read = async (): Promise<Pod> => (await ask(local, `${PODS}/${name}`)).json()
  return { ...made, name, asked, read }
}

/** What the client has heard when the connection ends. */
const attach = async ({ remote, tokenFor }: ApiCluster, pod: string, container: string): Promise<string> => {
  const token = await tokenFor('operator', { grants: ['exec'] })
  const query = `container=${container}&stdin=true&stdout=true`
  const socket = new WebSocket(`ws://${remote.host}:${remote.port}${PODS}/${pod}/attach?${query}`, {
    protocols: ['v4.channel.k8s.io'],
    headers: { authorization: `Bearer ${token}` },
  } as never)
  socket.binaryType = 'arraybuffer'
  const heard: string[] = []
  socket.addEventListener('message', ({ data }) => {
    const [channel, ...bytes] = new Uint8Array(data as ArrayBuffer)
    if (channel === 1) heard.push(Buffer.from(bytes).toString())
  })
  await once(socket as never, 'close')
  return heard.join('')
}

debug('a container is added to a pod, and runs when a client attaches', async () => {
  const made = await withPod()
  const { local, name, asked, read } = made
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
  assert.equal(asked, [], 'it does not run yet')

  assert.is(await attach(made, name, 'tools'), 'files')
  assert.equal(
    asked.map(({ type, container }) => [type, container]),
    [['debug', 'main']],
  )
  const { state } = (await read()).status.ephemeralContainerStatuses![0]!
  assert.is((state as { terminated: { exitCode: number } }).terminated.exitCode, 3)

  const isKept = (): boolean => made.world.log.state.objects.has('ephemeralcontainers/web')
  assert.ok(isKept(), 'all nodes know the container')
  await ask(local, `${PODS}/${name}?gracePeriodSeconds=0`, { method: 'DELETE' })
  await until('the row to go with the pod', 10_000, () => (isKept() ? null : true))
})

debug('a pod takes several containers, one after the other', async () => {
  const { local, name, read } = await withPod()
  for (const own of ['tools', 'a', 'z']) {
    const added = await add(local, name, { ...TOOLS, name: own })
    assert.is(added.status, 200, added.text)
  }
  const names = (await read()).status.ephemeralContainerStatuses?.map(status => status.name)
  assert.equal(names, ['tools', 'a', 'z'])
})

debug('added containers stay as they are, and need a client', async () => {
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
