/** The lock that a deployment holds on its workloads, and how `force` overrides it. */

import { type ClusterObject, type Deployment, objectKey } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { submit } from '../../../api/operations/operation.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure, hasCode } from '../../../diagnostics/errors.ts'
import { DEPLOYMENT_KIND, type DeploymentRecord } from './kind.ts'
import { type OpenDeployment, openDeployment } from './view.ts'

export const isForced = ({ query }: Pick<ApiRequest, 'query'>): boolean => /^true$/i.test(query.force ?? '')

/**
 * Updates a stored deployment. Writes to the log directly, because a deployment is stored in the namespace of the
 * caller that started it, and object operations reach only the caller's own namespace. The caller is authorized through
 * its access to the deployment's workloads.
 */
export const rewriteDeployment = (
  deps: DialectDeps,
  request: ApiRequest,
  { spec, modifiedIndex }: ClusterObject,
  { version, ids, pods, before }: DeploymentRecord,
  deployment: Deployment,
): Promise<number> =>
  submit(deps, request, {
    type: 'object/Put',
    spec: { type: 'stored', kind: DEPLOYMENT_KIND.name, name: spec.name, deployment },
    checkIndex: modifiedIndex,
    manifest: { dialect: DEPLOYMENT_KIND.dialect, text: JSON.stringify({ version, ids, pods, before }) },
  })

/**
 * With `force`, overrides the deployments that lock one of `names`. Without `force`, throws E_CONFLICT if there are
 * any.
 */
export const unlock = async (
  deps: DialectDeps,
  request: ApiRequest,
  names: ReadonlySet<string>,
): Promise<void> => {
  const locking = DEPLOYMENT_KIND.list(deps.gateway.state()).flatMap(row => {
    const open = openDeployment(row)
    return open?.names.some(name => names.has(name)) ? [{ row, open }] : []
  })
  if (locking.length === 0) return
  if (!isForced(request))
    throw new Failure(
      'E_CONFLICT',
      {
        message: `App is locked by one or more deployments. Override with the option '?force=true'. View details at '/v2/deployments/<DEPLOYMENT_ID>'.`,
      },
      { facts: { deployments: locking.map(({ open }) => open.id).join(' ') } },
    )
  for (const { row, open } of locking) await override(deps, request, row, open, names)
}

/** Cancels the deployment for the caller's workloads. It continues for the workloads of other namespaces. */
const override = async (
  deps: DialectDeps,
  request: ApiRequest,
  row: ClusterObject,
  open: OpenDeployment,
  replaced: ReadonlySet<string>,
): Promise<void> => {
  const isForeign = (name: string): boolean => !isOwn(name, request.caller)
  const { deployment } = open
  if (open.names.some(isForeign)) {
    const steps = deployment.steps.map(step => step.filter(({ workload }) => isForeign(workload)))
    const before = Object.fromEntries(Object.entries(open.before).filter(([name]) => isForeign(name)))
    const record = { ...open, before, pods: open.pods.filter(isForeign) }
    await rewriteDeployment(deps, request, row, record, { ...deployment, steps })
  } else {
    await submit(deps, request, { type: 'object/Remove', key: objectKey(row.spec), checkIndex: null })
  }
  // Resume the workloads that were paused until their step, which will now never start.
  for (const { workload: name } of deployment.steps.slice(deployment.step).flat())
    if (!isForeign(name) && !replaced.has(name) && deps.gateway.state().workloads.get(name)?.isPaused)
      await deps.operations.workloads.steer.run(request, { name, action: 'resume' })
}

/** Whether a write failed because the deployment that it overrides has just finished. */
export const hasDeploymentEnded = (thrown: unknown): boolean =>
  hasCode(thrown, 'E_NOT_FOUND') && String(thrown.facts.object).startsWith(DEPLOYMENT_KIND.key(''))
