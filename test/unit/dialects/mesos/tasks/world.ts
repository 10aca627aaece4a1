/** The task backend on a small cluster, with a clock that the test sets. */
import { createGateway } from '../../../../../node/api/gateway/gateway.ts'
import { createLogins } from '../../../../../node/api/logins/logins.ts'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { createOperations } from '../../../../../node/api/operations/operations.ts'
import type { ApiRequest } from '../../../../../node/api/requests/request.ts'
import { FRAMEWORK_KIND, frameworkName, rowOf } from '../../../../../node/dialects/mesos/model/frameworks.ts'
import type { Task } from '../../../../../node/dialects/mesos/model/task.ts'
import { workloadTasks } from '../../../../../node/dialects/mesos/tasks/workloads.ts'
import type { Caller } from '../../../../../node/peers/caller.ts'
import { createPeerApi } from '../../../../../node/peers/peer-api.ts'
import {
  type ContainerStatus,
  type Pod,
  type PodReport,
  podsOfWorkload,
} from '../../../../../scheduler/index.ts'
import { AT_MS, apiWorld } from '../../../../harness/api/world.ts'

export const FRAMEWORK: JsonMap = { id: { value: 'f1' }, user: 'root', name: 'test' }

const caller: Caller = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] }

export const command = (id: string, more: JsonMap = {}): JsonMap => ({
  name: id,
  task_id: { value: id },
  agent_id: { value: 'peer-ash' },
  resources: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } }],
  command: { value: 'sleep 1000' },
  ...more,
})

export const start = (framework = FRAMEWORK) => {
  const world = apiWorld(['ash', 'birch'])
  const { log } = world
  let nowMs = AT_MS
  const base = world.deps('ash')
  const clock = { ...base.clock, wallMs: () => nowMs }
  const deps = { ...base, clock }
  const gateway = createGateway({ consensus: deps.consensus, clock })
  const operationDeps = {
    ...deps,
    gateway,
    peers: createPeerApi(deps.transport, clock),
    logins: createLogins({ state: gateway.state, clock, randomId: deps.randomId }),
    survey: async () => ({}) as never,
    requestCounts: () => ({}) as never,
  }
  const operations = createOperations(operationDeps)
  const backend = workloadTasks({ ...operationDeps, operations })
  let requestCount = 0
  const request = (): ApiRequest =>
    ({ caller, requestId: `r${++requestCount}`, signal: new AbortController().signal }) as ApiRequest
  const subscribe = () => operations.store(FRAMEWORK_KIND).put(request(), rowOf('f1', framework))
  const task = (id: string): Task => {
    const found = backend.find(log.state, 'f1', id)
    if (found === null) throw new Error(`there is no task ${id}`)
    return found
  }
  const podOf = (id: string): Pod => podsOfWorkload(log.state, `f1/${id}`).at(-1)!
  return {
    world,
    backend,
    deps: operationDeps,
    request,
    task,
    podOf,
    subscribe,
    async launch(...tasks: readonly JsonMap[]): Promise<void> {
      await subscribe()
      await backend.launch(request(), framework, tasks)
    },
    leave: () => operations.store(FRAMEWORK_KIND).remove(request(), frameworkName('f1')),
    pass(ms: number): void {
      nowMs += ms
    },
    /** Reports the state of the task's pod. `container` applies to each of its containers. */
    report(
      id: string,
      state: Pod['state'],
      container: Partial<ContainerStatus> = {},
      more: Partial<PodReport> = {},
    ) {
      const pod = podOf(id)
      const { containers } = log.state.workloads.get(pod.workload)!.spec.pod
      world.report({
        id: pod.id,
        state,
        containers: containers.map(({ name, image }) => ({
          name,
          image,
          runtimeId: 'r1',
          state: 'running',
          exitCode: null,
          ...container,
        })),
        ...more,
      })
    },
    statesOf: (id: string): readonly unknown[] => task(id).statuses.map(({ state }) => state),
    /** Acknowledges all pending statuses of the task. */
    async acknowledge(id: string): Promise<void> {
      for (let next = task(id); next.acknowledgedCount < next.statuses.length; next = task(id))
        await backend.acknowledge(request(), next)
    },
  }
}
