/** Lists and finds the workloads that appear as swarm services. Pure. */
import type { State, Workload } from '../../../../../scheduler/index.ts'
import { isOwn, ownName } from '../../../../api/requests/access.ts'
import type { Caller } from '../../../../api/requests/request.ts'
import { invalid, notFound } from '../../../../diagnostics/errors.ts'
import { isPlain } from '../../model/plain.ts'
import { isPrefix } from '../../protocol/filters.ts'
import { serviceId } from './view-services.ts'

/** Lists the services that the caller may see. Plain containers (those from `docker create`) are not services. */
export const ownServices = ({ workloads }: State, caller: Caller): readonly Workload[] =>
  [...workloads.values()].filter(workload => isOwn(workload.spec.name, caller) && !isPlain(workload))

/** Finds a service by name, ID or ID prefix. */
export const findService = (state: State, text: string, caller: Caller): Workload => {
  const named = state.workloads.get(ownName(text, caller))
  const [found, ...others] =
    named === undefined || isPlain(named)
      ? ownServices(state, caller).filter(workload => isPrefix(serviceId(state, workload), [text]))
      : [named]
  if (found === undefined) throw notFound(`service ${text} not found`)
  if (others.length === 0) return found
  throw invalid(`service ${text} is ambiguous (${others.length + 1} matches found)`)
}
