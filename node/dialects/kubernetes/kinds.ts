/** All kinds that the API has. A new one is a line here. */
import type { KubernetesDeps } from './deps.ts'
import type { Kind, KindFactory } from './kind.ts'
import type { Yielder } from './requests/reading/cooperative.ts'

/**
 * Removing a namespace takes the kinds in this order: first what uses others. Each folder is loaded by itself, because loading all at once
 * would hold up the node.
 */
const FACTORIES: readonly (() => Promise<KindFactory>)[] = [
  async () => (await import('./controllers/kinds.ts')).controllerKinds,
  async () => (await import('./pods/kind.ts')).podKinds,
  async () => (await import('./services/kinds.ts')).serviceKinds,
  async () => (await import('./configs/kinds.ts')).configKinds,
  async () => (await import('./volumes/kinds.ts')).volumeKinds,
  async () => (await import('./access/roles.ts')).roleKinds,
  async () => (await import('./stored/kinds.ts')).storedKinds,
  async () => (await import('./autoscale/kinds.ts')).autoscalerKinds,
  async () => (await import('./metrics/kinds.ts')).metricsKinds,
  async () => (await import('./discovery/custom-kinds.ts')).customKinds,
]

/** What most kinds need of pods is the largest part. */
const SHARED: readonly (() => Promise<unknown>)[] = [
  () => import('./pods/template.ts'),
  () => import('./pods/view/seen-pods.ts'),
]

export const allKinds = async (deps: KubernetesDeps, pace: Yielder): Promise<readonly Kind[]> => {
  for (const load of SHARED) {
    await load()
    await pace()
  }
  const kinds: Kind[] = []
  for (const load of FACTORIES) {
    const factory = await load()
    await pace()
    kinds.push(...factory(deps))
  }
  const { clusterKinds } = await import('./cluster/kinds.ts')
  const { clusterRoleKind } = await import('./access/cluster-roles.ts')
  const { reviewKinds } = await import('./access/reviews.ts')
  await pace()
  const all = (): readonly Kind[] => kinds
  kinds.push(...clusterKinds(deps, all), clusterRoleKind(deps, all), ...reviewKinds(deps, all))
  return kinds
}
