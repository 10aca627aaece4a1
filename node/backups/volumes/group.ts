/** Which volumes are backed up together. Pure. */
import { findVolumeGroup, isPlainVolume, namespaceOf, type State } from '../../../scheduler/index.ts'

/** Lists the volume, and then the volumes of its namespace that pods mount together with it. */
export const groupOf = (state: State, name: string): readonly string[] => [
  name,
  ...(findVolumeGroup(state, name)?.volumes ?? []).flatMap(({ spec }) =>
    spec.name !== name && isPlainVolume(spec) && namespaceOf(spec.name) === namespaceOf(name)
      ? [spec.name]
      : [],
  ),
]
