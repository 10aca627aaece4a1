/** Routes for the current resource usage of containers and nodes. */
import { hasHostCommands, isEnded, type Pod, type State, slotKey } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { PodUse } from '../../../api/operations/stats.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { ownTarget } from '../../../api/requests/access.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import { json } from '../../../api/requests/reply.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { ContainerStatsView, NodeStatsView } from '../schema/stats.ts'
import { checkTarget, podTarget } from '../views/target.ts'
import { route } from './endpoint.ts'
import { listOf } from './envelope.ts'

export const statsRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations } = deps
  return [
    route('GET', '/stats', operations.stats.pods.access, async request => {
      const { caller, parameters } = request
      const state = gateway.state()
      const targets = parameters.target?.map(target => ownTarget(target, caller, state))
      for (const target of targets ?? []) checkTarget(state, target, caller)
      const selected = targets && new Set(targets.flatMap(target => podTarget(state, target).pods(state)))
      const pods = await operations.stats.pods.run(request, pod => selected?.has(pod) ?? true)
      const views = pods.flatMap(pod => containerViews(state, pod))
      return json(listOf(viewInputOf(deps), views))
    }),
    route('GET', '/stats/nodes', operations.stats.nodes.access, async request => {
      const found = await operations.stats.nodes.run(request, undefined)
      const live = [...gateway.state().pods.values()].filter(pod => !isEnded(pod.state))
      const views = found.map(
        ({ node, machine, error }): NodeStatsView => ({
          node: node.name,
          pods: live.filter(pod => pod.node === node.id).length,
          cpuMillis: machine?.cpuMillis ?? null,
          cpuTotalMillis: machine?.cpuTotalMillis ?? null,
          memoryBytes: machine?.memoryBytes ?? null,
          memoryTotalBytes: machine?.memoryTotalBytes ?? null,
          diskBytes: machine?.diskBytes ?? null,
          diskTotalBytes: machine?.diskTotalBytes ?? null,
          error,
        }),
      )
      return json(listOf(viewInputOf(deps), views))
    }),
  ]
}

const containerViews = (state: State, { pod, containers }: PodUse): readonly ContainerStatsView[] =>
  containers.map(({ name, use }) => ({
    pod: slotKey(pod.workload, pod.slot),
    podId: pod.id,
    container: name,
    node: nameOfNode(state, pod.node),
    cpuMillis: use?.cpuMillis ?? null,
    cpuLimitMillis: cpuLimitOf(state, pod, name),
    memoryBytes: use?.memoryBytes ?? null,
    memoryLimitBytes: use?.memoryLimitBytes ?? null,
    receivedBytes: use?.receivedBytes ?? null,
    sentBytes: use?.sentBytes ?? null,
    readBytes: use?.readBytes ?? null,
    writtenBytes: use?.writtenBytes ?? null,
    processes: use?.processes ?? null,
  }))

/** Returns null if the container has no CPU limit. Host processes never have one. */
const cpuLimitOf = (state: State, pod: Pod, name: string): number | null => {
  if (hasHostCommands(pod)) return null
  const containers = state.workloads.get(pod.workload)?.spec.pod.containers ?? []
  const spec = containers.find(container => container.name === name)
  const limit = spec?.limits?.cpuMillis ?? spec?.resources.cpuMillis ?? 0
  return limit === 0 ? null : limit
}
