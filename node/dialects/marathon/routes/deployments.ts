/** The routes under `/v2/deployments`: list running deployments, and roll one back or cancel it. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { empty, json } from '../../../api/requests/reply.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { changesOf } from '../deployments/changes.ts'
import { deploy, deployedReply } from '../deployments/deploy.ts'
import { DEPLOYMENT_KIND } from '../deployments/kind.ts'
import { isForced, rewriteDeployment } from '../deployments/unlock.ts'
import { openDeployment, openDeployments, viewDeployment } from '../deployments/view.ts'

export const deploymentRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations } = deps
  const { workloads } = operations
  return [
    route('GET', '/v2/deployments', workloads.list.access, ({ caller }) => {
      const state = gateway.state()
      const own = openDeployments(state).filter(({ names }) => names.every(name => isOwn(name, caller)))
      return json(own.map(open => viewDeployment(state, open)))
    }),
    route('DELETE', '/v2/deployments/:id', workloads.apply.access, async (request, { id = '' }) => {
      const row = DEPLOYMENT_KIND.list(gateway.state()).find(each => openDeployment(each)?.id === id)
      const open = row === undefined ? null : openDeployment(row)
      if (row === undefined || open === null || !open.names.every(name => isOwn(name, request.caller)))
        throw new Failure('E_NOT_FOUND', `DeploymentPlan ${id} does not exist`)
      if (isForced(request)) {
        // Cancel without a rollback. The leader resumes the paused workloads, and removes the deployment.
        await rewriteDeployment(deps, request, row, open, { ...open.deployment, isCancelled: true })
        return empty(202)
      }
      const forced = { ...request, query: { ...request.query, force: 'true' } }
      const rollback = await deploy(deps, forced, () =>
        Object.entries(open.before).flatMap(([name, saved]) => {
          const changes = changesOf(deps, request)
          if (saved !== null) return [changes.restore(saved)]
          const current = gateway.state().workloads.get(name)
          return current === undefined ? [] : [changes.remove(current)]
        }),
      )
      return deployedReply(rollback)
    }),
  ]
}
