/** A network that a client created as internal is so for every workload in it, whichever API wrote the workload. Pure. */
import {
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

const isMarked = (manifest: string | undefined): boolean =>
  manifest !== undefined && (JSON.parse(manifest) as Record<string, unknown>)[INTERNAL_MARK] === true

/** Marks the networks of the workload itself, so that no pod is replaced. `spec` itself when nothing is to be marked. */
export const withInternalNetworks = (
  { objects }: Pick<State, 'objects'>,
  spec: WorkloadSpec,
): WorkloadSpec => {
  const present = podNetworks(spec)
  const networks = present.map(network => {
    const row = objects.get(`network/${inNamespace(namespaceOf(spec.name), network.name)}`)
    return network.internal || !isMarked(row?.manifests?.docker)
      ? network
      : { ...network, internal: true as const }
  })
  return networks.every((network, at) => network === present[at]) ? spec : { ...spec, networks }
}
