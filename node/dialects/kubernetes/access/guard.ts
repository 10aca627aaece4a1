/**
 * RBAC authorization. Checks each request for a kind against the caller's ClusterRole, after the server has checked the
 * corresponding Tutti role.
 */
import { isSame } from '../../../../scheduler/index.ts'
import type { Handler, Route } from '../../../api/requests/route.ts'
import { forbidden } from '../core/errors.ts'
import type { Kind, KubernetesDeps } from '../core/kind.ts'
import { forbiddenRequest } from './forbidden.ts'
import { callerIn, hasOwnRole } from './permissions.ts'
import { includesRole, leastRoleFor } from './role-rules.ts'

/**
 * A GET of a Namespace is authorized as a request inside that namespace, so callers that are bound to the namespace may
 * read it.
 */
export const isOwnNamespaceRead = ({ group, plural }: Kind, isGet: boolean): boolean =>
  isGet && group === '' && plural === 'namespaces'

/** Wraps a route with the RBAC check. `subresource` is null for the routes of the kind itself. */
export const guarded = (
  { gateway, clock }: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kind: Kind,
  route: Route,
  subresource: string | null = null,
): Route => {
  if (route.access.scope === 'any') return route
  const isRead = route.method === 'GET'
  const resource = subresource === null ? kind.plural : `${kind.plural}/${subresource}`
  const least = leastRoleFor({ group: kind.group, resource, isRead })
  const isNamespaceRead = isOwnNamespaceRead(kind, isRead)

  const handler: Handler = (request, params) => {
    const { name, namespace } = params
    const target = (isNamespaceRead ? name : namespace) ?? null
    // Resolve the bindings again, because the caller that the server sees is confined to one namespace (`confined`).
    const { clusterRole, ...caller } = callerIn(gateway.state(), request.caller, {
      target,
      nowMs: clock.wallMs(),
    })
    const deny = (why: string): Error =>
      forbiddenRequest(request, caller.name, hasOwnRole(caller.name) ? why : '') ??
      forbidden(kind, name ?? '', why)
    if (clusterRole !== undefined && !includesRole(clusterRole, least))
      throw deny(`it requires the ClusterRole ${least}`)
    if (isNamespaceRead && caller.namespace !== null && caller.namespace !== target)
      throw deny(`it is cluster-scoped; ${caller.name} is bound to the namespace ${caller.namespace}`)
    if (
      name !== undefined &&
      caller.namespace === namespace &&
      kind.isHiddenFrom?.(caller, { name, namespace })
    )
      throw deny("the name is reserved for the cluster's own settings")
    // Copying a request creates its abort signal, which most writes never need.
    return route.handler(isSame(caller, request.caller) ? request : { ...request, caller }, params)
  }
  return {
    ...route,
    handler,
    ...(isNamespaceRead ? { access: { ...route.access, scope: 'namespace' } } : {}),
  }
}
