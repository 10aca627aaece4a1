/**
 * Mesos' maintenance primitives. A machine in the schedule is drained when its maintenance starts, and becomes
 * schedulable again when it stops.
 */
import { defineKind, type Node, type State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { transaction } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { membersOf } from '../views/cluster.ts'

const MAINTENANCE_KIND = defineKind<JsonMap>('maintenance', 'mesos')
const NAME = 'schedule'

export const scheduleOf = (state: State): JsonMap => MAINTENANCE_KIND.read(state, NAME) ?? {}

const machinesOf = (schedule: JsonMap): readonly JsonMap[] =>
  mapsOf(schedule.windows).flatMap(window => mapsOf(window.machine_ids))

const labelOf = ({ hostname, ip }: JsonMap): string => String(hostname ?? ip ?? '')

/** Returns the nodes that match a `MachineID`. Several nodes may run on one machine. */
const nodesOf = (state: State, { hostname, ip }: JsonMap): readonly Node[] =>
  membersOf(state).filter(
    ({ name, address }) =>
      (hostname === undefined || hostname === name || hostname === address) &&
      (ip === undefined || ip === address),
  )

/** Returns the `Unavailability` of the maintenance window that includes the node, or null if there is none. */
export const unavailabilityOf = (state: State, node: Node): JsonMap | null => {
  for (const window of mapsOf(scheduleOf(state).windows))
    for (const machine of mapsOf(window.machine_ids))
      if (nodesOf(state, machine).includes(node)) return mapOf(window.unavailability)
  return null
}

const isDown = (state: State, machine: JsonMap): boolean => {
  const nodes = nodesOf(state, machine)
  return nodes.length > 0 && nodes.every(({ schedulable }) => !schedulable)
}

const isSame = (a: JsonMap, b: JsonMap): boolean => a.hostname === b.hostname && a.ip === b.ip

export const statusOf = (state: State): JsonMap => {
  const machines = machinesOf(scheduleOf(state))
  const down = machines.filter(machine => isDown(state, machine))
  return {
    draining_machines: machines.filter(machine => !down.includes(machine)).map(id => ({ id })),
    down_machines: down,
  }
}

const checkSchedule = (state: State, schedule: JsonMap): void => {
  const machines = machinesOf(schedule)
  for (const [at, machine] of machines.entries()) {
    if (nodesOf(state, machine).length === 0 || labelOf(machine) === '')
      throw invalid({
        message: `no node runs on the machine "${labelOf(machine)}"`,
        why: 'a machine has the name of a node, or its address',
        try: 'GET_AGENTS, which lists the addresses as hostname',
      })
    if (machines.findIndex(other => isSame(other, machine)) !== at)
      throw invalid(`the machine "${labelOf(machine)}" is in the schedule twice`)
  }
  const removed = machinesOf(scheduleOf(state)).find(
    machine => isDown(state, machine) && !machines.some(other => isSame(other, machine)),
  )
  if (removed !== undefined)
    throw invalid({
      message: `the machine "${labelOf(removed)}" is down for maintenance, and must stay in the schedule`,
      try: 'STOP_MAINTENANCE first',
    })
}

const without = (schedule: JsonMap, machines: readonly JsonMap[]): JsonMap => ({
  windows: mapsOf(schedule.windows)
    .map(window => ({
      ...window,
      machine_ids: mapsOf(window.machine_ids).filter(id => !machines.some(machine => isSame(machine, id))),
    }))
    .filter(({ machine_ids }) => machine_ids.length > 0),
})

export const createMaintenance = (deps: DialectDeps) => {
  const { gateway, operations } = deps

  const put = (request: ApiRequest, schedule: JsonMap) =>
    operations.store(MAINTENANCE_KIND).put(request, { name: NAME, document: schedule })

  /** Runs `act` in a transaction. Throws E_INVALID with `why` unless every machine in the call satisfies `isReady`. */
  const change = (
    request: ApiRequest,
    call: unknown,
    { isReady, why }: { isReady(state: State, machine: JsonMap): boolean; readonly why: string },
    act: (machines: readonly JsonMap[], nodes: readonly Node[]) => Promise<void>,
  ) =>
    transaction(deps, request, async () => {
      const state = gateway.state()
      const machines = mapsOf(mapOf(call).machines)
      const wrong = machines.find(machine => !isReady(state, machine))
      if (wrong !== undefined) throw invalid(`the machine "${labelOf(wrong)}" ${why}`)
      await act(
        machines,
        machines.flatMap(machine => nodesOf(state, machine)),
      )
    })

  const isScheduled = (state: State, machine: JsonMap): boolean =>
    machinesOf(scheduleOf(state)).some(other => isSame(other, machine))

  return {
    updateSchedule: (request: ApiRequest, call: unknown) =>
      transaction(deps, request, async () => {
        const schedule = mapOf(call, 'schedule')
        checkSchedule(gateway.state(), schedule)
        await put(request, schedule)
      }),
    start: (request: ApiRequest, call: unknown) =>
      change(
        request,
        call,
        { isReady: isScheduled, why: 'is not in the maintenance schedule' },
        async (_machines, nodes) => {
          for (const { id } of nodes) await operations.nodes.drain.run(request, { name: id })
        },
      ),
    stop: (request: ApiRequest, call: unknown) =>
      change(
        request,
        call,
        {
          isReady: (state, machine) => isScheduled(state, machine) && isDown(state, machine),
          why: 'is not down for maintenance',
        },
        async (machines, nodes) => {
          for (const { id } of nodes) await operations.nodes.activate.run(request, { name: id })
          await put(request, without(scheduleOf(gateway.state()), machines))
        },
      ),
  }
}
