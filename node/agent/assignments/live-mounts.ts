/**
 * Decides which mounts are updated in a running container when their configs change. A mount with a `subPath` is never
 * updated. Pure.
 */
import {
  type FileSource,
  hasLiveConfigs,
  type Mount,
  type Pod,
  type State,
} from '../../../scheduler/index.ts'

type ConfigFiles = Extract<FileSource, { readonly config: string }>

/** Returns the mount's config references that have a `kind`. The list is empty if the mount never changes. */
export const liveConfigsOf = ({ source, subPath }: Mount): readonly ConfigFiles[] =>
  subPath === undefined
    ? ('projected' in source ? source.projected : [source]).filter(
        (one): one is ConfigFiles => 'config' in one && one.kind !== undefined,
      )
    : []

/**
 * Whether the pod's workload updates mounted configs in place. Other workloads replace their pods when a config
 * changes.
 */
export const followsConfigs = (
  state: Pick<State, 'workloads'>,
  { workload }: Pick<Pod, 'workload'>,
): boolean => {
  const row = state.workloads.get(workload)
  return row !== undefined && hasLiveConfigs(state, row)
}
