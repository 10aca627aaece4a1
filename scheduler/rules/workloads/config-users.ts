/** Which workloads use a config, and which of its keys. Pure. */

import type { ConfigKind } from '../../model/config.ts'
import type { ContainerSpec } from '../../model/container.ts'
import type { EnvSource, Mount } from '../../model/mount.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import { namespaceOf } from '../../names/namespace.ts'
import type { State } from '../../state/state.ts'
import { configOfPod, registryConfigOfPod } from './configs.ts'

type ConfigUse = {
  /** As the workload writes it, without its namespace. */
  readonly config: string
  readonly kind?: ConfigKind
  /** Null: every key. */
  readonly keys: readonly string[] | null
  /** The container starts without it. */
  readonly isOptional: boolean
}

type Rows = Pick<State, 'workloads' | 'objects'>

/**
 * Whether a change of a config leaves the pods running, as in Kubernetes. Only references with a `kind` count, which is how that API writes
 * them: a native workload that kubectl has labelled also has a manifest. The runs of a CronJob have only their owner's.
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

/** What its pods contain. Credentials of registries only fetch the image. */
const usesOf = ({ mounts = [], envFrom = [] }: ContainerSpec): readonly ConfigUse[] => [
  ...mounts.flatMap(useOfMount),
  ...envFrom.flatMap(useOfVariable),
]

type SpecsOf = (workload: Workload) => readonly WorkloadSpec[]

const presentSpec: SpecsOf = ({ spec }) => [spec]
export const pastSpecs: SpecsOf = ({ versions = [] }) => versions.map(({ spec }) => spec)

const workloadsWhere = (
  { workloads }: Rows,
  name: string,
  isUser: (container: ContainerSpec, name: string, workload: Workload) => boolean,
  specsOf = presentSpec,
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

/** Those that name the config in any way. */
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
  /** The config was missing, so only pods that started without it differ. */
  readonly isNew: boolean
  /** Nodes update the files of Kubernetes pods, which are not replaced. */
  readonly updatesInPlace: boolean
}

/** Those whose pods have one of these keys, and must be replaced to get the new value. */
export const workloadsWithKeys = (
  state: Rows,
  name: string,
  { keys, isNew, updatesInPlace }: ConfigChange,
  specsOf = presentSpec,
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
