/** Builds the workload that runs a custom executor, and computes the resources that the workload reserves. */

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
import { idOf } from '../model/executors.ts'
import { rolesOf } from '../model/frameworks.ts'
import { readTask } from '../tasks/container.ts'
import { readResources } from '../tasks/resources.ts'
import { sumOf } from '../views/resources.ts'

const NANOS = 1_000_000
const GRACE_MS = 5_000
/** How long the sandbox stays readable after the executor has terminated. */
const RETENTION_MS = 24 * 3_600_000

/** Sums the resources of `ExecutorInfo` and `TaskInfo` messages. */
export const resourcesOf = (messages: readonly JsonMap[]): Resources =>
  sumOf(messages.map(message => readResources(new DocumentReader(message))))

const graceMsOf = (info: JsonMap): number => {
  const { nanoseconds } = mapOf(info.shutdown_grace_period)
  return nanoseconds === undefined ? GRACE_MS : Math.round(Number(nanoseconds) / NANOS)
}

/** Rejects every network mode but HOST, because an executor can reach its node only from the host network. */
const checkNetwork = (info: JsonMap): void => {
  const { network = 'HOST' } = mapOf(info.container, 'docker')
  if (network === 'HOST') return
  throw invalid({
    message: `the executor asks for the network ${network}`,
    why: 'it calls its node over plain HTTP, which is allowed only from the host network',
    try: 'the network HOST',
  })
}

type ExecutorInput = {
  /** The workload name, including its namespace. */
  readonly name: string
  readonly info: JsonMap
  readonly framework: JsonMap
  readonly agentId: string
  /** The `HOST:PORT` at which the executor reaches its node. */
  readonly endpoint: string
  /** The name of the secret that holds the executor's token, in the same namespace. */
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
      // Only pods with this setting can be resized in place.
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
            // A restarted node always recovers its executors, regardless of the framework's `checkpoint` setting.
            MESOS_CHECKPOINT: '1',
            MESOS_RECOVERY_TIMEOUT: '15mins',
            MESOS_SUBSCRIPTION_BACKOFF_MAX: '2secs',
            ...variables,
          },
          envFrom: [...envFrom, { name: TOKEN_VARIABLE, config: secret, kind: 'secret' }],
          resources,
          // SIGCONT is a no-op: the SHUTDOWN event asks the executor to exit, and no signal may kill it before the
          // grace period expires.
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
    ttlAfterEndMs: RETENTION_MS,
  }
}

export const withResources = (spec: WorkloadSpec, resources: Resources): WorkloadSpec => ({
  ...spec,
  pod: { ...spec.pod, containers: spec.pod.containers.map(container => ({ ...container, resources })) },
})

/**
 * Returns the request with the permissions that the workload was created with. Resizing needs this: different
 * permissions would change where the workload may run, and so replace its pod.
 */
export const asCreator = (request: ApiRequest, { spec: { pod } }: Workload): ApiRequest => ({
  ...request,
  caller: {
    ...request.caller,
    role: 'operator',
    grants: pod.mayReachNode || (!hasHostCommands(pod) && weakenedBy(pod).length > 0) ? ['host-mounts'] : [],
  },
})
