/** Which mounts follow their configs while the container runs. A mount with a `subPath` does not. Pure. */
import {
  type FileSource,
  hasLiveConfigs,
  type Mount,
  type Pod,
  type State,
} from '../../../scheduler/index.ts'

type ConfigFiles = Extract<FileSource, { readonly config: string }>

/** Returns the mount's config references that have a `kind`. Empty: the mount never changes. */
export const liveConfigsOf = ({ source, subPath }: Mount): readonly ConfigFiles[] =>
  subPath === undefined
    ? ('projected' in source ? source.projected : [source]).filter(
        (one): one is ConfigFiles => 'config' in one && one.kind !== undefined,
      )
    : []

/** The pods of other workloads are replaced when a config changes. */
export const followsConfigs = (
  state: Pick<State, 'workloads'>,
  { workload }: Pick<Pod, 'workload'>,
): boolean => {
  const row = state.workloads.get(workload)
  return row !== undefined && hasLiveConfigs(state, row)
}
