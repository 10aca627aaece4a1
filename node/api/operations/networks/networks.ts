/**
 * Operations on networks: groups of pods that resolve each other by name. A stored object holds the document of the
 * client that created the network.
 */
import {
  type Labels,
  type Manifest,
  type PodNetwork,
  podNetworks,
  type Workload,
} from '../../../../scheduler/index.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { applyComputed } from '../apply-workload.ts'
import { OPERATOR, type OperationDeps, operation, readForWrite, writeOf } from '../operation.ts'
import { putStored, removeStored } from '../store/objects.ts'
import { NETWORK_KIND, withInternalNetworks } from './internal.ts'

export type NewNetwork = {
  readonly name: string
  readonly labels: Labels
  /** The client's JSON document, with the name of its dialect. */
  readonly manifest: { readonly dialect: string; readonly text: string }
}

type Membership = {
  /** The workload's name, including its namespace. */
  readonly workload: string
  /** Computes the new networks. Called again after a conflicting write; an error aborts the write. */
  change(current: readonly PodNetwork[], workload: Workload): readonly PodNetwork[]
  /** Returns the document that the client will read back. If absent, the stored one is unchanged. */
  manifestOf?(workload: Workload): Manifest
}

export const networkOperations = (deps: OperationDeps) => ({
  create: operation('create networks', OPERATOR, (call, network: NewNetwork) =>
    putStored(deps, call, { ...network, kind: NETWORK_KIND.name, lock: 0 }),
  ),

  /** `name` includes the namespace. */
  remove: operation('remove networks', OPERATOR, (call, { name }: { readonly name: string }) =>
    removeStored(deps, call, { kind: NETWORK_KIND.name, name }),
  ),

  /** Changes a workload's networks. Its pods keep running, and the change takes effect immediately. */
  join: operation('change the networks of workloads', OPERATOR, async (call, membership: Membership) => {
    const { workload: name, change, manifestOf } = membership
    await readForWrite(deps, call)
    const compute = (row: Workload | null) => {
      if (row === null) throw notFound(`there is no workload ${name}`)
      const { spec, stopped } = row
      const apply = {
        spec: withInternalNetworks(deps.gateway.state(), {
          ...spec,
          networks: change(podNetworks(spec), row),
        }),
        ...(stopped ? { stopped: true as const } : {}),
        ...(manifestOf === undefined ? {} : { manifest: manifestOf(row) }),
      }
      return { apply, dependsOnRow: true }
    }
    const { index } = await applyComputed(deps.gateway, { name, lock: null, compute }, writeOf(call))
    return { index, changed: true }
  }),
})
