/** The workload that runs an executor, and what it reserves. */
import {
  hasHostCommands,
  type Resources,
  type Workload,
  type WorkloadSpec,
  weakenedBy,
} from '../../../../scheduler/index.ts'
import { TOKEN_VARIABLE } from '../../../api/http/process-listener.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { rolesOf } from '../scheduler/frameworks.ts'
import { readTask } from '../tasks/container.ts'
import { readResources } from '../tasks/resources.ts'
import { idOf } from './rows.ts'

const NANOS = 1_000_000
const GRACE_MS = 5_000
/** Its sandbox can be read for this time after the end. */
const KEPT_MS = 24 * 3_600_000

/** `messages`: each `ExecutorInfo` or `TaskInfo`. */
export const resourcesOf = (messages: readonly JsonMap[]): Resources =>
  messages
    .map(message => readResources(new DocumentReader(message)))
    .reduce((sum, each) => ({
      cpuMillis: sum.cpuMillis + each.cpuMillis,
      memoryBytes: sum.memoryBytes + each.memoryBytes,
    }))

const graceMsOf = (info: JsonMap): number => {
  const { nanoseconds } = mapOf(info.shutdown_grace_period)
  return nanoseconds === undefined ? GRACE_MS : Math.round(Number(nanoseconds) / NANOS)
}

/** It reaches its node only in the network of the host. */
const checkNetwork = (info: JsonMap): void => {
  const { network = 'HOST' } = mapOf(info.container, 'docker')
  if (network === 'HOST') return
  throw invalid({
    message: `the executor asks for the network ${network}`,
    why: 'it calls its node by plain HTTP, which only programs in the network of the host may do',
    try: 'the network HOST',
  })
}

type ExecutorInput = {
  /** With its namespace. */
  readonly name: string
  readonly info: JsonMap
  readonly framework: JsonMap
  readonly agentId: string
  /** `HOST:PORT` of its node. */
  readonly endpoint: string
  /** Of the same namespace. It has the token. */
  readonly secret: string
  readonly resources: Resources
}

export const executorSpec = (input: ExecutorInput): WorkloadSpec => {
  const { name, info, framework, agentId, endpoint, secret, resources } = input
  checkNetwork(info)
  const graceMs = graceMsOf(info)
  const owner = {
    framework: idOf(framework, 'id'),
    role: rolesOf(framework)[0]!,
    user: String(framework.user ?? ''),
    agent: agentId,
  }
  const document = new DocumentReader({ ...info, task_id: info.executor_id ?? {} })
  const { env, envFrom = [], ...container } = readTask(document, owner, new Set())
  const { MESOS_TASK_ID: _, ...variables } = env
  return {
    name,
    kind: 'service',
    count: 1,
    pod: {
      labels: {},
      // Only such pods take other resources while they run.
      keepContainers: true,
      stopGraceMs: graceMs,
      ...(container.image === null ? {} : { hostNamespaces: ['network'] as const }),
      containers: [
        {
          ...container,
          name: 'executor',
          env: {
            MESOS_AGENT_ENDPOINT: endpoint,
            MESOS_SLAVE_PID: `slave(1)@${endpoint}`,
            MESOS_HTTP_COMMAND_EXECUTOR: '0',
            MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD: `${graceMs}ms`,
            // A node that starts again goes on with its executors, whatever the framework asks for.
            MESOS_CHECKPOINT: '1',
            MESOS_RECOVERY_TIMEOUT: '15mins',
            MESOS_SUBSCRIPTION_BACKOFF_MAX: '2secs',
            ...variables,
          },
          envFrom: [...envFrom, { name: TOKEN_VARIABLE, config: secret, kind: 'secret' }],
          resources,
          // The event SHUTDOWN asks it to end, and no signal comes before the grace period is over.
          stopSignal: 'SIGCONT',
        },
      ],
    },
    place: {
      strategy: 'spread',
      constraints: [{ attribute: 'node.id', operator: '==', values: [agentId], hard: true, weight: 1 }],
      spread: [],
      maxPerNode: null,
      rebalance: false,
    },
    restart: { policy: 'never', backoffMs: 1_000, backoffMsMax: 60_000, attemptsMax: 0 },
    update: { parallelism: 1, order: 'stop-first' },
    ttlAfterEndMs: KEPT_MS,
  }
}

export const withResources = (spec: WorkloadSpec, resources: Resources): WorkloadSpec => ({
  ...spec,
  pod: { ...spec.pod, containers: spec.pod.containers.map(container => ({ ...container, resources })) },
})

/**
 * The same request, with the permissions that the workload was made with. For changes of what it reserves: any other permission would change
 * where it may run, and so replace its pod.
 */
export const inItsName = (request: ApiRequest, { spec: { pod } }: Workload): ApiRequest => ({
  ...request,
  caller: {
    ...request.caller,
    role: 'operator',
    grants: pod.mayReachNode || (!hasHostCommands(pod) && weakenedBy(pod).length > 0) ? ['host-mounts'] : [],
  },
})
