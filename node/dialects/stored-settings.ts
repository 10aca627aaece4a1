/**
 * Lists the settings in a workload's stored manifests and labels that have no effect, for `tutti explain`. Loads a
 * dialect's translation on first use.
 */
import { reviewSiteLabels, type Workload } from '../../scheduler/index.ts'
import { reviewManifest, type Translation } from '../api/manifests/shared-workload.ts'

const loadKubernetes = async (workload: Workload): Promise<Translation | undefined> => {
  const kind = (await import('./kubernetes/kinds/workloads/workloads.ts')).kindOfWorkload(workload)
  if (kind === 'Pod') return (await import('./kubernetes/kinds/pods/bare/translation.ts')).PODS
  const { CONTROLLERS } = await import('./kubernetes/kinds/controllers/all.ts')
  return CONTROLLERS.find(controller => controller.kind === kind)?.translation
}

/** The loaders, keyed by the dialect name under which a workload stores its manifest. */
const TRANSLATIONS: Readonly<Record<string, (workload: Workload) => Promise<Translation | undefined>>> = {
  kubernetes: loadKubernetes,
  docker: async () => (await import('./docker/containers/documents/translation.ts')).CONTAINERS,
  swarm: async () => (await import('./docker/swarm/services/translation.ts')).SERVICES,
  marathon: async () => (await import('./marathon/apps/translation.ts')).APPS,
  'marathon-pod': async () => (await import('./marathon/pods/translation.ts')).PODS,
  chronos: async () => (await import('./marathon/chronos/translation.ts')).JOBS,
  fleet: async () => (await import('./fleet/units/translation.ts')).UNITS,
  mesos: async () => (await import('./mesos/tasks/translation.ts')).TASKS,
}

/** Returns one message for each ignored setting. */
export const listIgnoredSettings = async (workload: Workload): Promise<readonly string[]> => {
  const { warnings, rejections } = reviewSiteLabels(workload.spec)
  const sentences = [...rejections.map(rejection => `The route denies requests: ${rejection}`), ...warnings]
  for (const [dialect, load] of Object.entries(TRANSLATIONS)) {
    const translation = workload.manifests?.[dialect] === undefined ? undefined : await load(workload)
    if (translation !== undefined) sentences.push(...reviewManifest(translation, workload))
  }
  return sentences
}
