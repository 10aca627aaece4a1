/** Workloads as `docker service ls` and `docker service inspect` show them. Pure. */

import {
  countDesired,
  isOverdue,
  podsOfWorkload,
  type State,
  type Workload,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { type Row, renderDocument } from '../../../../api/manifests/shared-workload.ts'
import { isoTime } from '../../../../api/operations/view-input.ts'
import { rowId } from '../../../../encoding/row-id.ts'
import { withDefaults } from './defaults.ts'
import { withIds } from './references.ts'
import { withoutCredentials } from './registry-auth.ts'
import { SERVICES } from './translation.ts'

type Rollout = NonNullable<Workload['rollout']>

const ID_DIGITS = 25
/** The network ID of every service's virtual IP. */
const NETWORK = 'tutti'

export const serviceId = (state: State, workload: Workload): string =>
  rowId(state.cluster?.id ?? '', workload).slice(0, ID_DIGITS)

export type ServiceOptions = {
  /** Whether to add all defaults (`insertDefaults`). */
  readonly isWhole?: boolean
  /** Whether to add the task counts. */
  readonly hasStatus?: boolean
}

export const serviceOf = (
  state: State,
  workload: Workload,
  { isWhole = false, hasStatus = false }: ServiceOptions = {},
): object => {
  const { createdAtMs = 0, modifiedAtMs = createdAtMs, modifiedIndex, statusIndex = 0, versions } = workload
  const specOf = (row: Row): JsonMap =>
    withIds(withoutCredentials(withDefaults(renderDocument(SERVICES, row), isWhole)), workload.spec, state)
  const Spec = specOf(workload)
  const address = workload.assigned?.address
  const Ports = portsOf(workload)
  const previous = versions?.at(-1)
  const status = updateStatusOf(workload)
  return {
    ID: serviceId(state, workload),
    Version: { Index: Math.max(modifiedIndex, statusIndex) },
    CreatedAt: isoTime(createdAtMs),
    UpdatedAt: isoTime(modifiedAtMs),
    Spec,
    ...(previous === undefined ? {} : { PreviousSpec: specOf(previous) }),
    Endpoint: {
      Spec: Spec.EndpointSpec,
      ...(Ports.length === 0 ? {} : { Ports }),
      ...(address === undefined ? {} : { VirtualIPs: [{ NetworkID: NETWORK, Addr: `${address}/32` }] }),
    },
    ...(status === null ? {} : { UpdateStatus: status }),
    ...(hasStatus ? { ServiceStatus: countsOf(state, workload) } : {}),
    ...(workload.spec.kind === 'batch'
      ? {
          JobStatus: {
            JobIteration: jobIterationOf(workload),
            LastExecution: isoTime(workload.batch?.startedAtMs ?? createdAtMs),
          },
        }
      : {}),
  }
}

const countsOf = (state: State, workload: Workload): object => {
  const states = podsOfWorkload(state, workload.spec.name).map(pod => pod.state)
  const count = (podState: string): number => states.filter(each => each === podState).length
  return {
    RunningTasks: count('running'),
    DesiredTasks: countDesired(state, workload),
    CompletedTasks: workload.spec.kind === 'batch' ? count('succeeded') : 0,
  }
}

/** Clients count only the tasks of a job's latest iteration. */
export const jobIterationOf = ({ generation }: Workload): object => ({ Index: generation })

export type ServiceMode = 'replicated' | 'global' | 'replicated-job'

export const modeNameOf = ({ kind }: WorkloadSpec): ServiceMode => {
  if (kind === 'batch') return 'replicated-job'
  return kind === 'global' ? 'global' : 'replicated'
}

/**
 * Returns null if no rollout has started since the last client change. A client that waits for an update succeeds on
 * `completed` and fails on `paused`.
 */
const updateStatusOf = (workload: Workload): object | null => {
  const { modifiedAtMs = 0, isPaused, spec } = workload
  if (workload.rollout === undefined || (workload.rollout.startedAtMs < modifiedAtMs && isPaused !== true))
    return null
  const rollout = isOverdue(workload) ? { ...workload.rollout, state: 'running' as const } : workload.rollout
  const { startedAtMs, endedAtMs } = rollout
  return {
    State: updateStateOf(rollout, isPaused === true),
    StartedAt: isoTime(startedAtMs),
    ...(endedAtMs === undefined ? {} : { CompletedAt: isoTime(endedAtMs) }),
    Message: messageOf(rollout, isPaused === true, spec.name),
  }
}

const updateStateOf = ({ state, undoes }: Rollout, isPaused: boolean): string => {
  const isStopped = isPaused || state === 'waiting' || state === 'failed'
  if (undoes === undefined) return isStopped ? 'paused' : state === 'done' ? 'completed' : 'updating'
  return isStopped ? 'rollback_paused' : state === 'done' ? 'rollback_completed' : 'rollback_started'
}

const messageOf = ({ state, undoes, reason }: Rollout, isPaused: boolean, name: string): string => {
  if (isPaused) return `a client has paused it; to continue: tutti resume ${name}`
  switch (state) {
    case 'waiting':
      return `its first tasks run; to continue: tutti promote ${name}`
    case 'failed':
      return reason ?? 'update failed'
    case 'done':
      return undoes === undefined ? 'update completed' : `rollback completed: ${undoes.reason}`
    case 'running':
      return undoes === undefined ? 'update in progress' : `rollback in progress: ${undoes.reason}`
  }
}

/** Lists the ingress ports, then the host-mode ports. */
const portsOf = ({ spec, assigned }: Workload): readonly object[] => {
  const served = (spec.service?.ports ?? []).flatMap(({ name, protocol, port, targetPort, nodePort }) => {
    const published = nodePort ?? assigned?.nodePorts?.[name]
    const inner = typeof targetPort === 'number' ? targetPort : port
    const common = { Name: name, Protocol: protocol, TargetPort: inner }
    return published === undefined ? [] : [{ ...common, PublishedPort: published, PublishMode: 'ingress' }]
  })
  const isServed = (target: number): boolean => served.some(({ TargetPort }) => TargetPort === target)
  return [
    ...served,
    ...spec.pod.containers
      .flatMap(({ ports }) => ports)
      .filter(({ internal, host, container }) => !internal && (host !== null || !isServed(container)))
      .map(({ name, container, host, protocol }) => ({
        Name: name,
        Protocol: protocol,
        TargetPort: container,
        ...(host === null ? {} : { PublishedPort: host }),
        PublishMode: 'host',
      })),
  ]
}
