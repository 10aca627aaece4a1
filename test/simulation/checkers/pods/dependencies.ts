/**
 * Checks that a workload's first pod is scheduled only after each of its dependencies was fully ready or has succeeded.
 */
import {
  countDesired,
  isReady,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { Check } from '../checker.ts'

/** Distinguishes a removed workload from a later one with the same name. */
const identityOf = ({ spec, createdIndex }: Workload): string => `${spec.name} of entry ${createdIndex}`

export const dependencies: Check = fail => {
  /** Workloads that were fully ready at some point. */
  const wasReady = new Set<string>()
  const hasStarted = new Set<string>()
  return {
    name: 'dependencies',
    committed({ entry, request, state }) {
      if (request?.command.type === 'plan/Apply')
        for (const change of request.command.plan.changes) {
          const workload = change.type === 'start' ? state.workloads.get(change.pod.workload) : undefined
          if (workload === undefined || hasStarted.has(identityOf(workload))) continue
          if (change.type !== 'start' || state.pods.get(change.pod.id)?.createdIndex !== entry.index) continue
          hasStarted.add(identityOf(workload))
          for (const name of workload.spec.dependsOn ?? []) {
            const other = state.workloads.get(name)
            // The dependency may have been removed after the plan was computed.
            if (other !== undefined && other.createdIndex < entry.index && !wasReady.has(identityOf(other)))
              fail(`entry ${entry.index} starts ${workload.spec.name} before ${name} was ready`)
          }
        }
      for (const workload of state.workloads.values())
        for (const name of workload.spec.dependsOn ?? []) {
          const other = state.workloads.get(name)
          if (other !== undefined && !wasReady.has(identityOf(other)) && isFullyReady(state, other))
            wasReady.add(identityOf(other))
        }
    },
  }
}

const isFullyReady = (state: State, workload: Workload): boolean => {
  const { name, kind } = workload.spec
  const good = podsOfWorkload(state, name).filter(pod =>
    kind === 'batch' ? pod.state === 'succeeded' : isReady(pod) && pod.desired === 'running',
  )
  return !workload.stopped && new Set(good.map(({ slot }) => slot)).size >= countDesired(state, workload)
}
