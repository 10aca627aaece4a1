/**
 * Which workload is behind an object, and which object a workload is. A workload without a document of Kubernetes shows as the kind that
 * fits it. Where a name is taken by another kind, the workload of the later object has its kind as a suffix: `web.statefulset`.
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
import { writtenIn } from '../../core/object.ts'

type Named = { readonly kind: string; readonly name: string }

/** A change of pods keeps the manifests of a row, so few texts are read again. */
const namedIn = memoized((manifests: Manifests): Named | null => {
  const { kind, metadata } = writtenIn({ manifests })
  return metadata === undefined ? null : { kind: kind!, name: metadata.name }
})

/** The kind and the name in its last document; null: no client of Kubernetes has written it. */
const writtenAs = ({ manifests }: Pick<Workload, 'manifests'>): Named | null =>
  manifests === undefined ? null : namedIn(manifests)

/** `Deployment`, `Job`, `Pod`. */
export const kindOfWorkload = (workload: Pick<Workload, 'spec' | 'manifests'>): string =>
  writtenAs(workload)?.kind ?? usualKind(workload)

const usualKind = ({ spec }: Pick<Workload, 'spec'>): string => {
  if (spec.kind === 'service') return 'Deployment'
  if (spec.kind === 'global') return 'DaemonSet'
  return isTemplate(spec) ? 'CronJob' : 'Job'
}

const suffixOf = (kind: string): string => `.${kind.toLowerCase()}`

/** What clients of Kubernetes call it, without its namespace. */
export const objectNameOf = (workload: Pick<Workload, 'spec' | 'manifests'>): string => {
  const name = bareName(workload.spec.name)
  const own = writtenAs(workload)
  return own !== null && name === own.name + suffixOf(own.kind) ? own.name : name
}

/** The workload that this one is removed with, such as the CronJob of a run. */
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

/** The name of the workload for a new object. */
export const freeWorkloadName = (
  { workloads }: Pick<State, 'workloads'>,
  kind: string,
  namespace: string,
  name: string,
): string => {
  const plain = inNamespace(namespace, name)
  return workloads.has(plain) ? plain + suffixOf(kind) : plain
}

/** All of a kind, in the order of their names. `namespace` null: of all namespaces. */
export function* workloadsOfKind(
  { workloads }: Pick<State, 'workloads'>,
  kind: string,
  namespace: string | null,
): Generator<Workload> {
  for (const workload of workloads.values())
    if (
      (namespace === null || namespaceOf(workload.spec.name) === namespace) &&
      kindOfWorkload(workload) === kind
    )
      yield workload
}
