/**
 * Operations of the cluster autoscaler, which calls a webhook or command to add and remove machines: its settings and
 * its status.
 */
import {
  isOpenRequest,
  type MachineHook,
  type MachineSettings,
  type MachineStatus,
  type Machines,
  machineStatusOf,
  type State,
  validateMachines,
} from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import {
  ADMIN,
  type Call,
  CLUSTER_VIEWER,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  type Written,
} from '../operation.ts'

export type MachinesNow = {
  readonly machines: Machines
  readonly status: MachineStatus
  readonly state: State
}

/** Absent fields stay unchanged. */
export type MachinesChange = Partial<Omit<MachineSettings, 'hook'>> & { readonly hook?: MachineHook }

const TRY = 'tutti machines set --max 20 --webhook https://machines.example.org/tutti'

export const machineOperations = (deps: OperationDeps) => {
  const set = async (call: Call, change: MachinesChange): Promise<Written> => {
    const before = (await readForWrite(deps, call)).cluster?.machines?.settings
    const { hook, max, min = 1, ...times } = { ...before, ...change }
    if (hook === undefined)
      throw invalid({
        message: 'there is no webhook and no command',
        why: 'one of them adds and removes machines for the cluster',
        try: TRY,
      })
    if (max === undefined)
      throw invalid({ message: 'max is missing', why: 'each machine costs money', try: TRY })
    const settings = { hook, min, max, ...times }
    const problem = validateMachines(settings)
    if (problem !== null)
      throw invalid({
        message: problem,
        why: 'the cluster autoscaler acts on these settings',
        try: TRY,
      })
    const index = await submit(deps, call, { type: 'cluster/SetMachines', settings })
    return { index, changed: JSON.stringify(before) !== JSON.stringify(settings) }
  }

  return {
    /** Returns null if cluster autoscaling is off. */
    read: operation('read the cluster autoscaler', CLUSTER_VIEWER, (): MachinesNow | null => {
      const state = deps.gateway.state()
      const status = machineStatusOf(state, deps.clock.wallMs())
      return status === null ? null : { machines: state.cluster!.machines!, status, state }
    }),
    set: operation('configure the cluster autoscaler', ADMIN, set),
    /** Turns cluster autoscaling off. Nodes that were being removed stay drained. */
    off: operation(
      'configure the cluster autoscaler',
      ADMIN,
      async (call): Promise<Written & { readonly drained: readonly string[] }> => {
        const { cluster, nodes } = await readForWrite(deps, call)
        const removals = cluster?.machines?.requests.filter(
          one => one.action === 'remove' && isOpenRequest(one),
        )
        const drained = (removals ?? []).flatMap(({ node }) => nodes.get(node!)?.name ?? [])
        const index = await submit(deps, call, { type: 'cluster/SetMachines', settings: null })
        return { index, changed: cluster?.machines !== undefined, drained }
      },
    ),
  }
}
