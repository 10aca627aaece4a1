/** Finds the dependents of an object: those whose `ownerReferences` name it. A dependent is deleted with the last of its owners. */
import { type ClusterObject, memoized, type State, type Workload } from '../../../../scheduler/index.ts'
import { CLAIM } from '../admission/claim-range.ts'
import type { Kind, KubernetesDeps } from '../core/kind.ts'
import { DIALECT, type KubernetesObject, type OwnerReference, writtenIn } from '../core/object.ts'
import { createYielder } from '../core/yielder.ts'

type Row = Workload | ClusterObject
type Found = { readonly kind: Kind; readonly object: KubernetesObject }
type Dependent = Found & {
  /** The owner references without the one to the owner that is being deleted. */
  readonly otherOwners: readonly OwnerReference[]
}
type Matches = (owners: readonly OwnerReference[], namespace: string) => boolean

/** The identity and owners in a row's document, or null if it has no owners. Few have any, so a substring test saves most parsing. */
const ownershipOf = memoized((row: Row) => {
  if (!row.manifests?.[DIALECT]?.includes('"ownerReferences"')) return null
  // The document of a claim that was created from a StatefulSet's template may have no kind.
  const { kind = 'type' in row.spec && row.spec.type === 'volume' ? CLAIM : '', metadata } = writtenIn(row)
  const { name = '', namespace = '', ownerReferences: owners = [] } = metadata ?? {}
  return owners.length === 0 ? null : { kind, name, namespace, owners }
})

/** An index lists each row under one value, so the rows with several owners share this one. */
const SEVERAL_OWNERS = '*'

const BY_OWNER_UID = (row: ClusterObject): string | undefined => {
  const { owners = [] } = ownershipOf(row) ?? {}
  return owners.length > 1 ? SEVERAL_OWNERS : owners[0]?.uid
}

/** Lists the rows whose owner references match. With `uid`, stored objects that belong only to another owner are not read. */
export const listOwnedRows = (
  { workloads, objects }: State,
  matches: Matches,
  uid?: string,
): readonly Row[] => {
  const values = uid === undefined ? [...objects.indexValues(BY_OWNER_UID).keys()] : [uid, SEVERAL_OWNERS]
  return [...workloads.values(), ...values.flatMap(value => objects.select(BY_OWNER_UID, value))].filter(
    row => {
      const owned = ownershipOf(row)
      return owned !== null && matches(owned.owners, owned.namespace)
    },
  )
}

/**
 * Renders the objects of `listOwnedRows`, in the order of `kinds`, except those that are already being deleted. Objects that the cluster
 * derives from an owner, such as pods, are not included: they disappear with their owner.
 */
export const findOwnedObjects = async (
  { gateway, clock }: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kinds: readonly Kind[],
  matches: Matches,
  uid?: string,
): Promise<readonly Found[]> => {
  const state = gateway.state()
  const owned = listOwnedRows(state, matches, uid).map(row => ownershipOf(row)!)
  const byKind = Map.groupBy(owned, ({ kind }) => kind)
  const pace = createYielder(clock)
  const found: Found[] = []
  for (const kind of kinds.filter(({ remove }) => remove !== undefined))
    for (const { namespace, name } of byKind.get(kind.kind) ?? []) {
      const object = kind.get(state, namespace, name)
      const { ownerReferences = [], deletionTimestamp } = object?.metadata ?? {}
      if (
        ownerReferences.length > 0 &&
        deletionTimestamp === undefined &&
        matches(ownerReferences, namespace)
      )
        found.push({ kind, object: object! })
      await pace()
    }
  return found
}

export const findDependents = async (
  deps: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kinds: readonly Kind[],
  { metadata: { uid = '', namespace } }: KubernetesObject,
): Promise<readonly Dependent[]> => {
  // A namespaced owner has dependents only in its own namespace. Otherwise another namespace could block its deletion.
  const matches: Matches = (owners, where) =>
    (namespace === undefined || where === namespace) && owners.some(owner => owner.uid === uid)
  return (await findOwnedObjects(deps, kinds, matches, uid)).map(({ kind, object }) => ({
    kind,
    object,
    otherOwners: object.metadata.ownerReferences!.filter(owner => owner.uid !== uid),
  }))
}
