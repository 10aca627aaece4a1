/** Startup dependencies between workloads (`dependsOn`). The planner and `apply` share these rules. */
import type { Workload } from '../../model/workload.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import type { State } from '../../state/state.ts'

type Known = Pick<State, 'workloads'>

/** Lists the qualified names of a workload's dependencies, which are always in its own namespace. */
export const dependenciesOf = ({
  spec: { name, dependsOn = [] },
}: Pick<Workload, 'spec'>): readonly string[] => dependsOn.map(other => inNamespace(namespaceOf(name), other))

/** Lists a workload's dependencies, plus the workloads whose completion triggers its schedule (`schedule.after`). */
export const startsAfter = (workload: Pick<Workload, 'spec'>): readonly string[] => {
  const { name, schedule } = workload.spec
  const after = schedule && 'after' in schedule ? schedule.after : []
  return [...dependenciesOf(workload), ...after.map(other => inNamespace(namespaceOf(name), other))]
}

/** Finds a dependency cycle through the workload, such as `['web', 'db', 'web']`. Returns null if there is none. */
export const dependencyCycle = (
  state: Known,
  workload: Pick<Workload, 'spec'>,
  waitsFor = dependenciesOf,
): readonly string[] | null => {
  const { name } = workload.spec
  const cameFrom = new Map<string, string>()
  const open = [workload]
  for (let next = open.pop(); next !== undefined; next = open.pop())
    for (const other of waitsFor(next)) {
      if (other === name) return pathTo(cameFrom, name, next.spec.name)
      const row = state.workloads.get(other)
      if (row === undefined || cameFrom.has(other)) continue
      cameFrom.set(other, next.spec.name)
      open.push(row)
    }
  return null
}

const pathTo = (cameFrom: ReadonlyMap<string, string>, name: string, last: string): readonly string[] => {
  const path = [name]
  for (let step = last; step !== name; step = cameFrom.get(step)!) path.unshift(step)
  return [name, ...path]
}
