/** Compares a Compose project with the cluster's objects, for `tutti apply` and the dashboard. Pure. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import type { ConfigRequest, ConfigView } from '../../node/dialects/native/schema/configs.ts'
import { PROJECT_LABEL } from './project-label.ts'
import type { ComposeConfig, ComposeProject } from './read-compose.ts'

/** Builds the request that writes a config or secret. `stored` is its current version, if it exists. */
export const buildConfigRequest = (
  { name, data, labels, outlivesProject }: ComposeConfig,
  project: string,
  stored: ConfigView | undefined,
): ConfigRequest => ({
  name,
  data,
  labels: { ...stored?.labels, ...labels, ...(outlivesProject ? {} : { [PROJECT_LABEL]: project }) },
  ...(stored === undefined ? { create: true } : { replace: true }),
})

/** Returns the orphans: workloads of the project that are no longer in its files. */
export const listOrphans = (
  project: ComposeProject,
  existing: readonly WorkloadView[],
): readonly WorkloadView[] => {
  const declared = new Set([
    ...project.workloads.map(({ name }) => name),
    ...project.inactive.map(name => `${project.name}/${name}`),
  ])
  return existing.filter(
    ({ name, spec }) => spec.labels?.[PROJECT_LABEL] === project.name && !declared.has(name),
  )
}
