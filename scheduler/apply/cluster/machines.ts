/** Applies the cluster autoscaler's commands: its settings, and its list of machine requests. */
import { isSame } from '../../primitives/canonical.ts'
import { validateMachines, validateRequests } from '../../rules/nodes/machine-settings.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { setCluster, type Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'

type SetMachines = Extract<Command, { type: 'cluster/SetMachines' }>
type TrackMachines = Extract<Command, { type: 'cluster/TrackMachines' }>

/** Null settings turn cluster autoscaling off, and discard the tracked requests. */
export const setMachines = (tables: Tables, { settings }: SetMachines): Refusal | null => {
  const { cluster } = tables
  const problem = settings === null ? null : validateMachines(settings)
  if (problem !== null) return refuse('E_INVALID', problem)
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  const { machines, ...rest } = cluster
  if (isSame(machines?.settings ?? null, settings)) return null
  setCluster(
    tables,
    settings === null ? rest : { ...rest, machines: { settings, requests: machines?.requests ?? [] } },
  )
  return null
}

export const trackMachines = (tables: Tables, { requests }: TrackMachines): Refusal | null => {
  const { cluster } = tables
  const problem = validateRequests({ requests })
  if (problem !== null) return refuse('E_INVALID', problem)
  if (!cluster?.machines) return refuse('E_NOT_FOUND', 'the cluster asks for no machines')
  if (isSame(cluster.machines.requests, requests)) return null
  setCluster(tables, { ...cluster, machines: { ...cluster.machines, requests } })
  return null
}
