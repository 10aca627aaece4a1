/** Per-kind behaviour of kube-apiserver that the schema does not describe. */
import { type KindNames, resourceName } from '../core/kind.ts'

/** Kinds with `metadata.generation`, which counts changes outside of metadata and status. */
const WITH_GENERATION = new Set([
  'cronjobs.batch',
  'daemonsets.apps',
  'deployments.apps',
  'endpointslices.discovery.k8s.io',
  'ingressclasses.networking.k8s.io',
  'ingresses.networking.k8s.io',
  'jobs.batch',
  'networkpolicies.networking.k8s.io',
  'poddisruptionbudgets.policy',
  'priorityclasses.scheduling.k8s.io',
  'replicasets.apps',
  'replicationcontrollers',
  'statefulsets.apps',
])

/** Kinds for which DELETE returns the object. For other kinds it returns a Status. */
const RETURNED_ON_DELETE = new Set([
  'namespaces',
  'persistentvolumeclaims',
  'persistentvolumes',
  'pods',
  'resourcequotas',
  'serviceaccounts',
  'services',
  'storageclasses.storage.k8s.io',
])

/** Kinds for which PUT creates a missing object. */
const CREATED_BY_UPDATE = new Set([
  'clusterrolebindings.rbac.authorization.k8s.io',
  'clusterroles.rbac.authorization.k8s.io',
  'endpoints',
  'events',
  'leases.coordination.k8s.io',
  'limitranges',
  'rolebindings.rbac.authorization.k8s.io',
  'roles.rbac.authorization.k8s.io',
  'services',
])

/** Kinds for which PUT requires a `resourceVersion`. */
const UPDATED_WITH_VERSION = new Set(['leases.coordination.k8s.io', 'poddisruptionbudgets.policy'])

export type KindFacts = {
  readonly hasGeneration: boolean
  readonly isReturnedOnDelete: boolean
  readonly isCreatedByUpdate: boolean
  readonly isUpdatedWithVersion: boolean
}

export const factsOf = (names: KindNames): KindFacts => {
  const resource = resourceName(names)
  return {
    hasGeneration: WITH_GENERATION.has(resource),
    isReturnedOnDelete: RETURNED_ON_DELETE.has(resource),
    isCreatedByUpdate: CREATED_BY_UPDATE.has(resource),
    isUpdatedWithVersion: UPDATED_WITH_VERSION.has(resource),
  }
}
