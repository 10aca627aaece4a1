/**
 * Maps Kubernetes objects to Tutti workloads and back. A workload without a Kubernetes manifest is served as the
 * closest kind. Objects of different kinds may share a name, but workloads may not, so the later object's workload gets
 * its kind as a suffix: `web.statefulset`.
 */
import {
  bareName,
  inNamespace,
  isTemplate,
  type Manifests,
  memoized,
  namespaceOf,
  type State,
  type Workload,
} from '../../../../../scheduler/index.ts'
import { parseManifest } from '../../../../api/manifests/shared-workload.ts'
import { DIALECT, type KubernetesObject } from '../../core/object.ts'

type Named = { readonly kind: string; readonly name: string }

/** Memoized by `manifests`, whose identity survives pod status changes, so a manifest is rarely parsed twice. */
const namedIn = memoized((manifests: Manifests): Named | null => {
  const { kind, metadata } = parseManifest(manifests[DIALECT] ?? '{}') as Partial<KubernetesObject>
  return metadata === undefined ? null : { kind: kind!, name: metadata.name }
})

/** The kind and name in the workload's stored manifest. Null if no Kubernetes client has written the workload. */
const writtenAs = ({ manifests }: Pick<Workload, 'manifests'>): Named | null =>
  manifests === undefined ? null : namedIn(manifests)

/** The Kubernetes kind under which the workload is served, such as `Deployment`, `Job` or `Pod`. */
export const kindOfWorkload = (workload: Pick<Workload, 'spec' | 'manifests'>): string =>
  writtenAs(workload)?.kind ?? defaultKind(workload)

const defaultKind = ({ spec }: Pick<Workload, 'spec'>): string => {
  if (spec.kind === 'service') return 'Deployment'
  if (spec.kind === 'global') return 'DaemonSet'
  return isTemplate(spec) ? 'CronJob' : 'Job'
}

const suffixOf = (kind: string): string => `.${kind.toLowerCase()}`

/** The `metadata.name` of the workload's object. */
export const objectNameOf = (workload: Pick<Workload, 'spec' | 'manifests'>): string => {
  const name = bareName(workload.spec.name)
  const own = writtenAs(workload)
  return own !== null && name === own.name + suffixOf(own.kind) ? own.name : name
}

/** The workload that owns this workload, such as the CronJob of a Job. */
export const ownerRowOf = (
  { workloads }: Pick<State, 'workloads'>,
  { owner = '' }: Workload,
): Workload | undefined =>
  owner.startsWith('workload/') ? workloads.get(owner.slice('workload/'.length)) : undefined

export const findWorkload = (
  { workloads }: Pick<State, 'workloads'>,
  kind: string,
  namespace: string,
  name: string,
): Workload | null => {
  for (const candidate of [name + suffixOf(kind), name]) {
    const workload = workloads.get(inNamespace(namespace, candidate))
    if (workload !== undefined && kindOfWorkload(workload) === kind && objectNameOf(workload) === name)
      return workload
  }
  return null
}

/** Chooses an unused workload name for a new object. */
export const freeWorkloadName = (
  { workloads }: Pick<State, 'workloads'>,
  kind: string,
  namespace: string,
  name: string,
): string => {
  const plain = inNamespace(namespace, name)
  return workloads.has(plain) ? plain + suffixOf(kind) : plain
}

/** Yields the workloads that are served as `kind`. A null `namespace` means all namespaces. */
export function* workloadsOfKind(
  { workloads }: Pick<State, 'workloads'>,
  kind: string,
  namespace: string | null,
): Generator<Workload> {
  for (const workload of workloads.values()) {
    if (namespace !== null && namespaceOf(workload.spec.name) !== namespace) continue
    if (kindOfWorkload(workload) === kind) yield workload
  }
}
