/** All kinds that the API has. A new one is a line here. */
import type { KubernetesDeps } from '../core/deps.ts'
import type { Kind, KindFactory } from '../core/kind.ts'
import type { Yielder } from '../core/yielder.ts'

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
  async () => (await import('./rbac/roles.ts')).roleKinds,
  async () => (await import('./stored-kinds.ts')).storedKinds,
  async () => (await import('./autoscale/kinds.ts')).autoscalerKinds,
  async () => (await import('./metrics.ts')).metricsKinds,
  async () => (await import('./custom-resources.ts')).customKinds,
]

/** What most kinds need of pods is the largest part. */
const SHARED: readonly (() => Promise<unknown>)[] = [
  () => import('./pod-spec/template.ts'),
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
  const { clusterKinds } = await import('./cluster-kinds.ts')
  const { clusterRoleKind } = await import('./rbac/cluster-roles.ts')
  const { reviewKinds } = await import('./rbac/reviews.ts')
  await pace()
  const all = (): readonly Kind[] => kinds
  kinds.push(...clusterKinds(deps, all), clusterRoleKind(deps, all), ...reviewKinds(deps, all))
  return kinds
}
