/** Counts the work that a node does for one new workload. Any increase would slow every client. */
import { Session } from 'node:inspector/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { podsOfWorkload } from '../../../scheduler/index.ts'
import { closeAll, webFile } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { startDockerCluster } from '../dialects/docker/cluster.ts'
import { APPS, deployment } from '../dialects/kubernetes/controllers/cluster.ts'

const cluster = await startDockerCluster()
test.after(closeAll)

/** Returns how often a function was called. `file` is a suffix of its path. */
type CallCounts = (file: string, name: string) => number

const countCalls = async (act: () => Promise<unknown>): Promise<CallCounts> => {
  const session = new Session()
  session.connect()
  try {
    await session.post('Profiler.enable')
    await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })
    await act()
    const { result } = await session.post('Profiler.takePreciseCoverage')
    return (file, name) => {
      const functions = result.filter(({ url }) => url.endsWith(`/${file}`)).flatMap(each => each.functions)
      return functions
        .filter(({ functionName }) => functionName === name)
        .reduce((sum, { ranges }) => sum + ranges[0]!.count, 0)
    }
  } finally {
    session.disconnect()
  }
}

type Work = {
  readonly linearReads: number
  readonly translations: number
  /** Spec validations by the API, excluding the one that the log does when it applies the command. */
  readonly checks: number
}

/** Measures the work of `act`. `translators` are the functions that read and write documents, with their files. */
const workOf = async (
  translators: readonly (readonly [file: string, name: string])[],
  act: () => Promise<unknown>,
): Promise<Work> => {
  let linearReads = 0
  const { consensus } = cluster
  const { barrier } = consensus
  Object.assign(consensus, {
    barrier: (...input: Parameters<typeof barrier>) => {
      linearReads++
      return barrier(...input)
    },
  })
  try {
    const count = await countCalls(act)
    const translations = translators.reduce(
      (sum, [file, name]) => sum + count(`node/dialects/${file}`, name),
      0,
    )
    const checks =
      count('scheduler/validate/spec.ts', 'validateSpec') -
      count('scheduler/apply/workloads/workloads.ts', 'applyWorkload')
    return { linearReads, translations, checks }
  } finally {
    Object.assign(consensus, { barrier })
  }
}

const send = async <Value>(status: number, method: string, path: string, body?: unknown): Promise<Value> => {
  const response = await ask(cluster.local, path, { method, ...(body === undefined ? {} : { body }) })
  assert.is(response.status, status, `${method} ${path} returned ${response.text}`)
  return (response.text === '' ? null : response.json()) as Value
}

const DEPLOYMENTS = ['readMetadata', 'writeMetadata'].map(
  name => ['kubernetes/kinds/pod-spec/metadata-fields.ts', name] as const,
)
const SERVICES = ['readService', 'writeService'].map(
  name => ['docker/swarm/services/translation.ts', name] as const,
)
const CONTAINERS = [
  ['docker/containers/documents/read.ts', 'readContainer'],
  ['docker/containers/documents/write.ts', 'writeContainer'],
] as const
const DEPLOYMENT_PATH = `${APPS}/deployments`

test('`kubectl create deployment` costs one translation, one validation and no linearizable read', async () => {
  const work = await workOf(DEPLOYMENTS, () =>
    send(201, 'POST', `${DEPLOYMENT_PATH}?fieldManager=kubectl-create`, deployment({}, 'created')),
  )
  assert.equal(work, { linearReads: 0, translations: 1, checks: 1 })
})

test('`kubectl apply` of a new Deployment costs one more linearizable read, for its GET', async () => {
  const work = await workOf(DEPLOYMENTS, async () => {
    await send(404, 'GET', `${DEPLOYMENT_PATH}/applied`)
    const options = 'fieldManager=kubectl-client-side-apply&fieldValidation=Strict'
    await send(201, 'POST', `${DEPLOYMENT_PATH}?${options}`, deployment({}, 'applied'))
  })
  assert.equal(work, { linearReads: 1, translations: 1, checks: 1 })
})

test('`docker service create` costs one translation, one validation and no linearizable read', async () => {
  const service = { Name: 'service', TaskTemplate: { ContainerSpec: { Image: 'busybox' } } }
  const work = await workOf(SERVICES, () => send(201, 'POST', '/services/create', service))
  assert.equal(work, { linearReads: 0, translations: 1, checks: 1 })
})

test('`docker run -d` costs one linearizable read, one translation and one validation', async () => {
  const work = await workOf(CONTAINERS, async () => {
    const { Id } = await send<{ readonly Id: string }>(201, 'POST', '/containers/create?name=run', {
      Image: 'busybox',
    })
    const started = send(204, 'POST', `/containers/${Id}/start`)
    while (cluster.world.log.state.workloads.get('run')?.stopped) await new Promise(setImmediate)
    cluster.world.settle()
    const [pod] = podsOfWorkload(cluster.world.log.state, 'run')
    const status = {
      name: 'main',
      image: 'busybox',
      runtimeId: 'c1',
      state: 'running',
      exitCode: null,
    } as const
    cluster.world.report({ id: pod!.id, containers: [status] })
    await started
  })
  assert.equal(work, { linearReads: 1, translations: 1, checks: 1 })
})

test('`tutti apply` costs one validation and no linearizable read', async () => {
  const work = await workOf([], () => send(200, 'POST', '/tutti/v1/workloads', { spec: webFile(1) }))
  assert.equal(work, { linearReads: 0, translations: 0, checks: 1 })
})

test.run()
