/** Read-only routes. Each returns a list of views built from one snapshot of the state. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { ADMIN, CLUSTER_VIEWER, VIEWER } from '../../../api/operations/operation.ts'
import { raftView } from '../../../api/operations/raft-view.ts'
import { type ViewInput, viewInputOf } from '../../../api/operations/view-input.ts'
import { type Access, isOwn, ownName } from '../../../api/requests/access.ts'
import { json } from '../../../api/requests/reply.ts'
import { queryFlag } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import type { Caller } from '../../../peers/caller.ts'
import type { ActorView, VersionView } from '../schema/api.ts'
import { tokensView } from '../views/access.ts'
import { digestView, membersView, nodesView, statusView } from '../views/cluster.ts'
import { explainSettings, explainView } from '../views/explain.ts'
import { prepareTimes } from '../views/schedules.ts'
import { checkTarget } from '../views/target.ts'
import { podsView, workloadsView, workloadView } from '../views/workloads.ts'
import { callOf, listOf } from './envelope.ts'

export const readRoutes = (deps: DialectDeps): readonly Route[] => {
  const { operations, node, actors } = deps
  const list = (
    path: string,
    access: Access,
    view: (input: ViewInput, caller: Caller) => readonly unknown[],
  ): Route =>
    route('GET', path, access, ({ caller }) => {
      const input = viewInputOf(deps)
      return json(listOf(input, view(input, caller)))
    })
  return [
    list('/status', CLUSTER_VIEWER, input => [statusView(input)]),
    list('/nodes', CLUSTER_VIEWER, nodesView),
    list('/members', CLUSTER_VIEWER, membersView),
    list('/raft', CLUSTER_VIEWER, input => [raftView(input)]),
    route('GET', '/digest', CLUSTER_VIEWER, async () => {
      const input = viewInputOf(deps)
      return json(listOf(input, [await digestView(input, deps.clock)]))
    }),
    list('/actors', CLUSTER_VIEWER, () =>
      actors().map(actor => ({ ...actor, node: node.name }) satisfies ActorView),
    ),
    list('/version', { role: 'viewer', scope: 'any' }, () => [
      { node: node.name, version: node.version, runtime: node.runtime } satisfies VersionView,
    ]),
    list('/tokens', ADMIN, tokensView),
    route('GET', '/workloads', VIEWER, async ({ caller }) => {
      await prepareTimes(deps.gateway.state())
      const input = viewInputOf(deps)
      const own = workloadsView(input).filter(({ name }) => isOwn(name, caller))
      return json(listOf(input, own))
    }),
    route('GET', '/pods', VIEWER, request => {
      const input = viewInputOf(deps)
      const { caller, query } = request
      const workload = query.workload === undefined ? null : ownName(query.workload, caller)
      const pods = podsView(input, { workload, isAll: queryFlag(request, 'all') })
      const own = pods.filter(pod => isOwn(pod.workload, caller))
      return json(listOf(input, own))
    }),
    route('GET', '/workloads/:name', operations.workloads.get.access, async (request, { name = '' }) => {
      const workload = await operations.workloads.get.run(callOf(request), { name })
      await prepareTimes({ workloads: new Map([[name, workload]]) })
      const input = viewInputOf(deps)
      return json(listOf(input, [workloadView(input, workload)]))
    }),
    route('GET', '/explain/:target', VIEWER, async ({ caller }, { target = '' }) => {
      await prepareTimes(deps.gateway.state())
      const input = viewInputOf(deps)
      checkTarget(input.state, target, caller)
      const view = explainView(input.state, target, input.nowMs)
      const sentences = [...view.sentences, ...(await explainSettings(deps, input, target))]
      return json(listOf(input, [{ ...view, sentences }]))
    }),
    route('GET', '/doctor', operations.cluster.diagnose.access, async request => {
      const found = await operations.cluster.diagnose.run(callOf(request), undefined)
      return json(listOf(viewInputOf(deps), found))
    }),
  ]
}
