/** Which volume policies a workload declares, and their defaults. The planner and `apply` share these rules. */
import type { PodTemplate } from '../../model/pod.ts'
import type { DeclaredVolumePolicy, Volume, VolumePolicy } from '../../model/volume.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { namespaceOf } from '../../names/namespace.ts'
import type { ObjectRow } from '../../objects/kind.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'
import { volumeNameOf } from './volumes.ts'

export const COPY_EVERY_MS_DEFAULT = 15_000

export const isReplicated = (policy: VolumePolicy | undefined): boolean => (policy?.replicas ?? 1) > 1

/** Whether Tutti can read and replace the volume's files: they are in a plain directory of one node. */
export const isPlainVolume = ({ shared, driver = 'local', options = {} }: Volume): boolean =>
  !shared && driver === 'local' && Object.keys(options).length === 0

type Declared = Pick<DeclaredVolumePolicy, 'volume' | 'perSlot'>

/** Whether the template mounts this volume of its own namespace. */
export const isMounted = ({ containers }: PodTemplate, { volume, perSlot }: Declared): boolean =>
  containers.some(({ mounts = [] }) =>
    mounts.some(
      ({ source }) =>
        'volume' in source &&
        source.volume === volume &&
        source.perSlot === perSlot &&
        source.nfs === undefined &&
        source.namespace === undefined,
    ),
  )

/** Returns the policy that the workload declares for a volume of this slot. */
export const declaredPolicyOf = (
  { name, volumePolicies }: Pick<WorkloadSpec, 'name' | 'volumePolicies'>,
  slot: number,
  volume: string,
): VolumePolicy | undefined => volumePolicies?.find(one => volumeNameOf(name, slot, one) === volume)?.policy

/** Lists the existing volumes that a declaration refers to, including those of slots beyond the workload's count. */
export const findDeclaredVolumes = (
  state: Pick<State, 'objects'>,
  workload: string,
  declared: Declared,
): readonly ObjectRow<Volume>[] => {
  const name = volumeNameOf(workload, 0, declared)
  if (!declared.perSlot) return [VOLUME_KIND.get(state, name)].filter(row => row !== undefined)
  const prefix = name.slice(0, -1)
  return VOLUME_KIND.list(state, namespaceOf(workload)).filter(
    ({ spec }) => spec.name.startsWith(prefix) && /^\d+$/.test(spec.name.slice(prefix.length)),
  )
}

/** Whether one of the slot's `volumes` has standby copies, or will have them once it is created. */
export const hasReplicatedVolume = (
  state: Pick<State, 'objects'>,
  spec: WorkloadSpec,
  slot: number,
  volumes: readonly string[],
): boolean =>
  volumes.some(name =>
    isReplicated(VOLUME_KIND.get(state, name)?.spec.policy ?? declaredPolicyOf(spec, slot, name)),
  )

/**
 * Returns the `volumePolicies` after a rollback to `earlier`. Volumes keep their current policies, so that a failed
 * update never turns off backups that were added since.
 */
export const policiesAfterRollback = (
  current: WorkloadSpec,
  earlier: WorkloadSpec,
): Pick<WorkloadSpec, 'volumePolicies'> => {
  const volumePolicies = [
    ...(current.volumePolicies ?? []).filter(one => isMounted(earlier.pod, one)),
    ...(earlier.volumePolicies ?? []).filter(one => !isMounted(current.pod, one)),
  ]
  return volumePolicies.length === 0 ? {} : { volumePolicies }
}
