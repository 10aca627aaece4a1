/** Spawns the container actors of a pod: one for each container of its template, and one for each leftover of an unknown template. */
import type { ActorContext, ActorRef } from '../../actor/actor.ts'
import type { ContainerState } from '../../runtime/runtime.ts'
import { firstContainerOf, keyOf, type RunSource } from '../assignments/assignments.ts'
import { findImageCheckPolicy } from '../assignments/image-check.ts'
import { resolveRun } from '../assignments/resolve.ts'
import { containerIn } from '../assignments/template.ts'
import { containerActor } from '../container/container.actor.ts'
import type { ContainerMessage } from '../container/container-message.ts'
import { type ContainerView, restoreView } from '../container/container-view.ts'
import type { PodDeps, PodMessage } from './pod-message.ts'
import { type Member, restartPolicyOf, roleOf } from './pod-order.ts'

export type SpawnedMember = Member & {
  readonly ref: ActorRef<ContainerMessage>
  view: ContainerView
  hasBegun: boolean
}

export const spawnMembers = (
  deps: PodDeps & RunSource,
  { found, stopGraceMs }: { readonly found: readonly ContainerState[]; stopGraceMs(): number },
  ctx: ActorContext<PodMessage>,
): readonly SpawnedMember[] => {
  const { cluster, pod, revision, template } = deps
  const names = new Set([
    ...template.containers.map(spec => spec.name),
    ...(revision === null ? pod.containers.map(status => status.name) : []),
    ...found.map(({ key }) => key.container),
  ])
  const firstContainer = firstContainerOf(template.containers) || [...names][0]
  return [...names].map(name => {
    const spec = containerIn(revision, name)
    const role = roleOf(spec)
    const view = restoreView(pod, name, { image: spec?.image ?? null, isFirst: name === firstContainer })
    const create = () =>
      containerActor({
        key: keyOf(cluster, pod, name),
        template:
          spec === undefined || revision === null
            ? null
            : {
                assign: () =>
                  resolveRun(deps, containerIn(deps.latestRevision(), name) ?? spec, deps.sources),
                spec,
                restart: () => restartPolicyOf(role, deps.latestRevision()?.restart ?? revision.restart),
                imagePolicy: () => findImageCheckPolicy(deps.sources.state(), pod, deps.sources.podHooks),
                isKept: template.keepContainers === true,
              },
        runtime: deps.runtime,
        prober: deps.prober,
        owner: ctx.self,
        stopGraceMs: stopGraceMs(),
        before: view,
      })
    // A crash escalates to the pod actor, which lists the running containers when it restarts. Restarted alone, the
    // container actor would wait for a `container/Begin` that was already sent.
    const ref = ctx.spawn(name, create, { onCrash: 'escalate' })
    return {
      ref,
      role,
      view,
      hasBegun: false,
      found: found.find(({ key }) => key.container === name) ?? null,
    }
  })
}
