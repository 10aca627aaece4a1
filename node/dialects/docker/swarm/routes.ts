/**
 * The read-only routes of `docker node`, `docker service` and `docker stack`. Nodes, workloads and pods appear as swarm
 * nodes, services and tasks.
 */
import {
  isEnded,
  isOutdated,
  type Node,
  type PodId,
  podsOfSlotKey,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import { CLUSTER_VIEWER, VIEWER } from '../../../api/operations/operation.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { createLogsReply, type LogLine } from '../containers/view-logs.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { hasLabels, isPrefix, requestFilter } from '../protocol/filters.ts'
import { boolOf } from '../protocol/parameters.ts'
import { findNode, memberNodes, swarmNodeOf } from './cluster/view-nodes.ts'
import { findService, ownServices } from './services/find.ts'
import { modeNameOf, serviceId, serviceOf } from './services/view-services.ts'
import { type Task, tasksOf } from './services/view-tasks.ts'

export const swarmRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway } = deps
  const logsReply = createLogsReply(deps)
  return [
    route('GET', '/nodes', CLUSTER_VIEWER, request => {
      const input = viewInputOf(deps)
      const matches = requestFilter<Node>(request, {
        id: ({ id }, values) => isPrefix(id, values),
        name: ({ name }, values) => isPrefix(name, values),
        label: ({ labels }, values) => hasLabels(labels, values),
        'node.label': ({ labels }, values) => hasLabels(labels, values),
        role: (node, values) => values.includes(swarmNodeOf(input, node).Spec.Role),
        membership: (_node, values) => values.includes('accepted'),
      })
      const nodes = memberNodes(input.state).filter(matches)
      return json(nodes.map(node => swarmNodeOf(input, node)))
    }),
    route('GET', '/nodes/:name', CLUSTER_VIEWER, (_request, { name = '' }) => {
      const input = viewInputOf(deps)
      return json(swarmNodeOf(input, findNode(input.state, name)))
    }),
    route('GET', '/services', VIEWER, request => {
      const state = gateway.state()
      const matches = requestFilter<Workload>(request, {
        id: (workload, values) => isPrefix(serviceId(state, workload), values),
        name: ({ spec }, values) => isPrefix(spec.name, values),
        label: ({ spec }, values) => hasLabels(spec.labels ?? {}, values),
        mode: ({ spec }, values) => values.includes(modeNameOf(spec)),
      })
      const hasStatus = boolOf(request, 'status')
      const services = ownServices(state, request.caller).filter(matches)
      return json(services.map(workload => serviceOf(state, workload, { hasStatus })))
    }),
    route('GET', '/services/:name', VIEWER, (request, { name = '' }) => {
      const state = gateway.state()
      const service = findService(state, name, request.caller)
      return json(serviceOf(state, service, { isWhole: boolOf(request, 'insertDefaults') }))
    }),
    route('GET', '/services/:name/logs', VIEWER, (request, { name = '' }) => {
      const { spec } = findService(gateway.state(), name, request.caller)
      const pods = (state: State) => podsOfWorkload(state, spec.name).filter(pod => !isEnded(pod.state))
      return logsReply(request, {
        target: { pods, isOnePod: false },
        container: null,
        isTerminal: spec.pod.containers.some(({ tty }) => tty === true),
        details: line => formatDetails(gateway.state(), line),
      })
    }),
    route('GET', '/tasks', VIEWER, request => {
      const state = gateway.state()
      const matches = requestFilter<TaskRow>(request, {
        id: ({ task }, values) => isPrefix(task.ID, values),
        name: ({ task }, values) => isPrefix(task.Name, values),
        node: ({ task, node }, values) => values.includes(task.NodeID) || values.includes(node ?? ''),
        service: ({ task, workload }, values) =>
          values.includes(task.ServiceID) || values.includes(workload.spec.name),
        'desired-state': ({ task }, values) => values.includes(task.DesiredState),
        // As in Docker, a stack's tasks are found by the labels of its services.
        label: ({ workload }, values) => hasLabels(workload.spec.labels ?? {}, values),
        runtime: (_row, values) => values.includes('container'),
        '_up-to-date': ({ isUpToDate }, values) => values.includes(String(isUpToDate)),
      })
      const rows = ownServices(state, request.caller).flatMap(workload => taskRows(state, workload))
      return json(rows.filter(matches).map(({ task }) => task))
    }),
    route('GET', '/tasks/:name', VIEWER, ({ caller }, { name = '' }) => {
      const state = gateway.state()
      const tasks = ownServices(state, caller).flatMap(workload => tasksOf(state, workload))
      const task = tasks.find(({ ID, Name }) => ID === name || Name === name)
      if (task === undefined) throw notFound(`task ${name} not found`)
      return json(task)
    }),
  ]
}

type TaskRow = {
  readonly task: Task
  readonly workload: Workload
  /** The name of the task's node. Undefined for a pending task. */
  readonly node: string | undefined
  readonly isUpToDate: boolean
}

const taskRows = (state: State, workload: Workload): readonly TaskRow[] =>
  tasksOf(state, workload).map(task => {
    const pod = state.pods.get(task.ID as PodId)
    const node = pod === undefined ? undefined : state.nodes.get(pod.node)?.name
    return { task, workload, node, isUpToDate: pod === undefined || !isOutdated(pod, workload) }
  })

/** Builds a log line's details. The client resolves these IDs to names by inspecting the task and its node. */
const formatDetails = (state: State, { pod: name, node: nodeName }: LogLine): string => {
  const pod = podsOfSlotKey(state, name).findLast(one => state.nodes.get(one.node)?.name === nodeName)
  const workload = pod === undefined ? undefined : state.workloads.get(pod.workload)
  return [
    `com.docker.swarm.node.id=${pod?.node ?? ''}`,
    `com.docker.swarm.service.id=${workload === undefined ? '' : serviceId(state, workload)}`,
    `com.docker.swarm.task.id=${pod?.id ?? ''}`,
  ].join(',')
}
