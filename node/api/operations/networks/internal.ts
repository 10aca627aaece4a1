/** A network that a client created as internal is so for every workload in it, whichever API wrote the workload. Pure. */
import {
  defineKind,
  inNamespace,
  namespaceOf,
  podNetworks,
  type State,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'

/**
 * The field of a network's stored document that marks it as internal. Networks that earlier versions stored with `Internal` lack it, because
 * their running containers would be cut off from new ones.
 */
export const INTERNAL_MARK = 'x-tutti-internal'

export const NETWORK_KIND = defineKind<Readonly<Record<string, unknown>>>('network', 'docker')

/** Marks the networks of the workload itself, so that no pod is replaced. `spec` itself when nothing is to be marked. */
export const withInternalNetworks = (state: Pick<State, 'objects'>, spec: WorkloadSpec): WorkloadSpec => {
  const present = podNetworks(spec)
  const networks = present.map(network => {
    const document = NETWORK_KIND.read(state, inNamespace(namespaceOf(spec.name), network.name))
    return network.internal || document?.[INTERNAL_MARK] !== true
      ? network
      : { ...network, internal: true as const }
  })
  return networks.every((network, at) => network === present[at]) ? spec : { ...spec, networks }
}
