/** The configs and secrets that a pod template names, whether or not they exist. Pure. */
import type { ConfigKind, PodTemplate } from '../../../../scheduler/index.ts'

export type ConfigReference = {
  /** The name without a namespace. It is resolved in the workload's namespace. */
  readonly config: string
  /** Absent if either a config or a secret matches. */
  readonly kind?: ConfigKind
}

export const configReferencesOf = ({ containers }: PodTemplate): readonly ConfigReference[] =>
  containers.flatMap(({ mounts = [], envFrom = [], registryCredentials = [] }): ConfigReference[] => {
    const files = mounts.flatMap(({ source }) => ('projected' in source ? source.projected : []))
    return [
      ...[...mounts.map(({ source }) => source), ...files, ...envFrom].filter(source => 'config' in source),
      ...registryCredentials.map(config => ({ config })),
    ]
  })
