/** Finds the workloads that use a config or secret, and the keys that they use. Pure. */

import type { ConfigKind } from '../../model/config.ts'
import type { ContainerSpec } from '../../model/container.ts'
import type { EnvSource, Mount } from '../../model/mount.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import { namespaceOf } from '../../names/namespace.ts'
import type { State } from '../../state/state.ts'
import { configOfPod, registryConfigOfPod } from './configs.ts'

type ConfigUse = {
  /** The config's name as written in the spec, without a namespace. */
  readonly config: string
  readonly kind?: ConfigKind
  /** Null if every key is used. */
  readonly keys: readonly string[] | null
  /** The container starts even if the config is missing. */
  readonly isOptional: boolean
}

type Rows = Pick<State, 'workloads' | 'objects'>

/**
 * Whether the workload came from the Kubernetes API, so that a config change leaves its pods running. Callers must also
 * check that the reference has a `kind`, as that API writes it, because a native workload also gets a Kubernetes
 * manifest when kubectl labels it. The runs of a CronJob have no manifest, so their owner's manifest is checked.
 */
export const hasLiveConfigs = (
  { workloads }: Pick<State, 'workloads'>,
  { spec, manifests, owner }: Workload,
): boolean => {
  const template = owner?.startsWith('workload/') ? workloads.get(owner.slice('workload/'.length)) : undefined
  return spec.pod.marathonId === undefined && (manifests ?? template?.manifests)?.kubernetes !== undefined
}

const named = (config: string, kind?: ConfigKind): Pick<ConfigUse, 'config' | 'kind'> => ({
  config,
  ...(kind === undefined ? {} : { kind }),
})

const useOfMount = ({ source }: Mount): readonly ConfigUse[] =>
  'projected' in source ? source.projected.flatMap(useOfFiles) : useOfFiles(source)

const useOfFiles = (source: Mount['source']): readonly ConfigUse[] => {
  if (!('config' in source)) return []
  const { config, kind, keys, optional } = source
  return [
    {
      ...named(config, kind),
      keys: keys === undefined ? null : Object.keys(keys),
      isOptional: optional === true,
    },
  ]
}

const useOfVariable = (source: EnvSource): readonly ConfigUse[] => {
  if (!('config' in source)) return []
  const { config, kind, name, key = name, optional } = source
  return [{ ...named(config, kind), keys: key === undefined ? null : [key], isOptional: optional === true }]
}

/**
 * Lists the configs that a container gets as files or environment variables. Registry credentials are excluded, because
 * only the image pull uses them.
 */
const usesOf = ({ mounts = [], envFrom = [] }: ContainerSpec): readonly ConfigUse[] => [
  ...mounts.flatMap(useOfMount),
  ...envFrom.flatMap(useOfVariable),
]

type SpecsOf = (workload: Workload) => readonly WorkloadSpec[]

const currentSpec: SpecsOf = ({ spec }) => [spec]
export const pastSpecs: SpecsOf = ({ versions = [] }) => versions.map(({ spec }) => spec)

const workloadsWhere = (
  { workloads }: Rows,
  name: string,
  isUser: (container: ContainerSpec, name: string, workload: Workload) => boolean,
  specsOf = currentSpec,
): readonly Workload[] => {
  const namespace = namespaceOf(name)
  return [...workloads.values()].filter(
    workload =>
      namespaceOf(workload.spec.name) === namespace &&
      specsOf(workload).some(({ name: user, pod }) =>
        pod.containers.some(container => isUser(container, user, workload)),
      ),
  )
}

/** Lists the workloads that refer to the config in any way, including as registry credentials. */
export const usersOfConfig = (state: Rows, name: string): readonly Workload[] =>
  workloadsWhere(
    state,
    name,
    (container, user) =>
      (container.registryCredentials ?? []).some(
        config => registryConfigOfPod(state, user, config)?.spec.name === name,
      ) || usesOf(container).some(use => configOfPod(state, user, use)?.spec.name === name),
  )

type ConfigChange = {
  readonly keys: ReadonlySet<string>
  /** The config was just created, so only pods with an optional reference, which started without it, are affected. */
  readonly isNew: boolean
  /** Nodes update the mounted files of Kubernetes pods in place, so those pods are not replaced. */
  readonly updatesInPlace: boolean
}

/** Lists the workloads whose pods use one of the changed keys, and must be replaced to get the new value. */
export const workloadsWithKeys = (
  state: Rows,
  name: string,
  { keys, isNew, updatesInPlace }: ConfigChange,
  specsOf = currentSpec,
): readonly Workload[] =>
  workloadsWhere(
    state,
    name,
    (container, user, workload) =>
      usesOf(container).some(
        use =>
          !(updatesInPlace && use.kind !== undefined && hasLiveConfigs(state, workload)) &&
          configOfPod(state, user, use)?.spec.name === name &&
          (use.isOptional || !isNew) &&
          (use.keys === null || use.keys.some(key => keys.has(key))),
      ),
    specsOf,
  )
