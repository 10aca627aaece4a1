/**
 * The default values that Marathon adds to a pod. Clients expect them when they read the pod back. None of them changes
 * the translated spec. Pure.
 */
import { isMap, type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { CHECK_TIMES, STRATEGY, UNREACHABLE } from '../apps/defaults.ts'

export const EXECUTOR_RESOURCES: JsonMap = { cpus: 0.1, mem: 32, disk: 10 }
const BACKOFF: JsonMap = { backoff: 1, backoffFactor: 1.15, maxLaunchDelay: 300 }

const withContainerDefaults = (container: JsonMap): JsonMap => {
  const { image, healthCheck, endpoints } = container
  const kind = String(mapOf(image).kind || 'DOCKER').toUpperCase()
  return {
    ...container,
    resources: { cpus: 0.1, mem: 32, disk: 0, gpus: 0, ...mapOf(container.resources) },
    ...(isMap(image) && image.id ? { image: { ...image, kind } } : {}),
    ...(Object.keys(mapOf(healthCheck)).length > 0
      ? { healthCheck: { ...CHECK_TIMES, ...mapOf(healthCheck) } }
      : {}),
    ...(endpoints
      ? { endpoints: mapsOf(endpoints).map(endpoint => ({ protocol: ['tcp'], ...endpoint })) }
      : {}),
  }
}

export const withPodDefaults = (pod: JsonMap): JsonMap => {
  const scheduling = mapOf(pod.scheduling)
  const { unreachableStrategy } = scheduling
  const networks = mapsOf(pod.networks).map(network => ({ mode: 'container', ...network }))
  return {
    executorResources: EXECUTOR_RESOURCES,
    role: '*',
    ...pod,
    containers: mapsOf(pod.containers).map(withContainerDefaults),
    scaling: { kind: 'fixed', instances: 1, ...mapOf(pod.scaling) },
    networks: networks.length === 0 ? [{ mode: 'host' }] : networks,
    scheduling: {
      killSelection: 'YOUNGEST_FIRST',
      ...scheduling,
      backoff: { ...BACKOFF, ...mapOf(scheduling.backoff) },
      upgrade: { ...STRATEGY, ...mapOf(scheduling.upgrade) },
      unreachableStrategy:
        unreachableStrategy === 'disabled'
          ? unreachableStrategy
          : { ...UNREACHABLE, ...mapOf(unreachableStrategy) },
    },
  }
}
