/** The registry of all kinds that the API serves. To add a kind, add its factory here. */
import type { Kind, KindFactory, KubernetesDeps } from '../core/kind.ts'
import type { Yielder } from '../core/yielder.ts'

/**
 * Deleting a namespace processes the kinds in this order, so kinds come before those that they use. Each folder is
 * imported separately, because importing all at once would block the event loop.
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

/** The pod modules, which most kinds import, are the largest part. So they are loaded first, in steps of their own. */
const SHARED: readonly (() => Promise<unknown>)[] = [
  () => import('./pod-spec/template.ts'),
  () => import('./pods/view/pod-views.ts'),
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
