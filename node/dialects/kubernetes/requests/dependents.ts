/** Objects that belong to another one, by their `ownerReferences`. They go with the last of their owners. */
import {
  type ClusterObject,
  defineFilter,
  memoized,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { KubernetesDeps } from '../core/deps.ts'
import type { Kind } from '../core/kind.ts'
import { DIALECT, type KubernetesObject, type OwnerReference, pathOf, writtenIn } from '../core/object.ts'
import { createYielder } from '../core/yielder.ts'

export type Dependent = {
  readonly kind: Kind
  readonly object: KubernetesObject
  /** Without the owner that goes. */
  readonly otherOwners: readonly OwnerReference[]
}

type Row = Workload | ClusterObject
type Metadata = Partial<KubernetesObject['metadata']>

const hasOwners = (row: Row): boolean => row.manifests?.[DIALECT]?.includes('"ownerReferences"') === true

const listObjectsWithOwners = defineFilter(hasOwners)

/** Nearly no object has an owner, and this is much faster than to make all objects. */
const ownedMetadata = memoized((row: Row): Metadata | null =>
  hasOwners(row) ? (writtenIn(row).metadata ?? null) : null,
)

type Matches = (owners: readonly OwnerReference[], namespace: string) => boolean

/** The rows of objects that clients have made to belong to others. */
export const ownedRows = (state: State, matches: Matches): readonly Row[] =>
  [...state.workloads.values(), ...listObjectsWithOwners(state)].filter(row => {
    const { ownerReferences = [], namespace = '' } = ownedMetadata(row) ?? {}
    return ownerReferences.length > 0 && matches(ownerReferences, namespace)
  })

/** The same as objects. What the cluster makes for an owner, such as pods, goes by itself. */
export const ownedObjects = async (
  { gateway, clock }: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kinds: readonly Kind[],
  matches: Matches,
): Promise<readonly Omit<Dependent, 'otherOwners'>[]> => {
  const state = gateway.state()
  const paths = new Set(ownedRows(state, matches).map(row => pathOf(ownedMetadata(row)!)))
  const found: Omit<Dependent, 'otherOwners'>[] = []
  if (paths.size === 0) return found
  const pace = createYielder(clock)
  for (const kind of kinds.filter(({ remove }) => remove !== undefined))
    for (const object of kind.list(state, null)) {
      const { ownerReferences = [], deletionTimestamp, namespace = '' } = object.metadata
      const isOwned = paths.has(pathOf(object.metadata)) && ownerReferences.length > 0
      if (isOwned && deletionTimestamp === undefined && matches(ownerReferences, namespace))
        found.push({ kind, object })
      await pace()
    }
  return found
}

export const dependentsOf = async (
  deps: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kinds: readonly Kind[],
  { metadata: { uid = '', namespace } }: KubernetesObject,
): Promise<readonly Dependent[]> => {
  // An owner in a namespace has dependents only there. Otherwise another namespace could block its removal.
  const found = await ownedObjects(
    deps,
    kinds,
    (owners, where) =>
      (namespace === undefined || where === namespace) && owners.some(owner => owner.uid === uid),
  )
  return found.map(({ kind, object }) => ({
    kind,
    object,
    otherOwners: object.metadata.ownerReferences!.filter(owner => owner.uid !== uid),
  }))
}
