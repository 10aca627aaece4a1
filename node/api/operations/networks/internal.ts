/**
 * Propagates a Docker network's `internal` flag to every workload in that network, whichever API wrote the workload.
 * Pure.
 */
import {
  defineKind,
  inNamespace,
  namespaceOf,
  podNetworks,
  type State,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'

/**
 * The field of a network's stored document that marks it as internal. Networks that earlier versions stored with
 * `Internal` are deliberately not marked, because their running containers would be cut off from new ones.
 */
export const INTERNAL_MARK = 'x-tutti-internal'

export const NETWORK_KIND = defineKind<Readonly<Record<string, unknown>>>('network', 'docker')

/**
 * Sets the flag in the workload's networks rather than in the pod template, so that no pod is replaced. Returns the
 * same `spec` if nothing changes.
 */
export const withInternalNetworks = (state: Pick<State, 'objects'>, spec: WorkloadSpec): WorkloadSpec => {
  const current = podNetworks(spec)
  const networks = current.map(network => {
    const document = NETWORK_KIND.read(state, inNamespace(namespaceOf(spec.name), network.name))
    return network.internal || document?.[INTERNAL_MARK] !== true
      ? network
      : { ...network, internal: true as const }
  })
  return networks.every((network, at) => network === current[at]) ? spec : { ...spec, networks }
}
