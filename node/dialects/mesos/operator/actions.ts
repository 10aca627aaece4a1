/** Maps each operator call that changes state to Tutti's operations. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { transaction } from '../../../api/operations/operation.ts'
import { invalid, notFound } from '../../../diagnostics/errors.ts'
import { FRAMEWORK_KIND, findFramework, frameworkName } from '../model/frameworks.ts'
import { parseEntries, parseVolumes } from '../model/reservations.ts'
import { reservationChanges } from '../reservations/changes.ts'
import type { Viewer } from '../views/cluster.ts'
import type { Action } from './handlers.ts'
import { createMaintenance } from './maintenance.ts'
import { shareActions } from './shares.ts'

const agentOf = (call: JsonMap): { readonly name: string } => ({ name: String(mapOf(call.agent_id).value) })

export const createActions = (deps: DialectDeps, viewer: Viewer): Readonly<Record<string, Action>> => {
  const { gateway, operations } = deps
  const { nodes } = operations
  const maintenance = createMaintenance(deps)
  const reservations = reservationChanges(deps)
  return {
    ...shareActions(deps),
    UPDATE_MAINTENANCE_SCHEDULE: maintenance.updateSchedule,
    START_MAINTENANCE: maintenance.start,
    STOP_MAINTENANCE: maintenance.stop,
    RESERVE_RESOURCES: (request, call) =>
      reservations.reserve(request, agentOf(call).name, {
        entries: parseEntries(call.resources),
        offered: null,
      }),
    UNRESERVE_RESOURCES: (request, call) =>
      reservations.unreserve(request, agentOf(call).name, parseEntries(call.resources)),
    CREATE_VOLUMES: (request, call) =>
      reservations.createVolumes(request, agentOf(call).name, parseVolumes(call.volumes)),
    DESTROY_VOLUMES: (request, call) =>
      reservations.destroyVolumes(request, agentOf(call).name, parseVolumes(call.volumes)),
    /** `max_grace_period` is ignored, because each pod has its own stop grace period. */
    DRAIN_AGENT(request, call) {
      if (call.mark_gone === true)
        throw invalid({
          message: 'a drained agent cannot be marked as gone automatically',
          try: 'DRAIN_AGENT without mark_gone, then stop the node, then MARK_AGENT_GONE',
        })
      return nodes.drain.run(request, agentOf(call))
    },
    DEACTIVATE_AGENT: (request, call) => nodes.set.run(request, { ...agentOf(call), cordoned: true }),
    REACTIVATE_AGENT: (request, call) =>
      transaction(deps, request, async () => {
        await nodes.activate.run(request, agentOf(call))
        await nodes.set.run(request, { ...agentOf(call), cordoned: false })
      }),
    MARK_AGENT_GONE: (request, call) => nodes.remove.run(request, { ...agentOf(call), isForced: false }),
    async TEARDOWN(request, call) {
      const id = String(mapOf(call.framework_id).value)
      if (findFramework(gateway.state(), id) === null)
        throw notFound({ message: `there is no framework ${id}`, try: 'GET_FRAMEWORKS' })
      viewer.record(id)
      await operations.store(FRAMEWORK_KIND).remove(request, frameworkName(id))
      viewer.record(id)
    },
  }
}
