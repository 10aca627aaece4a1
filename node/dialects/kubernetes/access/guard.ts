/** Checks each request for a kind against the caller's ClusterRole, after the server has checked the role of Tutti that comes with it. */
import type { Handler, Route } from '../../../api/requests/route.ts'
import type { KubernetesDeps } from '../core/deps.ts'
import { forbidden } from '../core/errors.ts'
import type { Kind } from '../core/kind.ts'
import { refusalOf } from './forbidden.ts'
import { callerIn, hasOwnRole } from './permissions.ts'
import { includesRole, leastRoleFor } from './role-rules.ts'

/** Reading a namespace counts as being in it, so its members may read it. */
export const isOwnNamespaceRead = ({ group, plural }: Kind, isGet: boolean): boolean =>
  isGet && group === '' && plural === 'namespaces'

/** `subresource`: null for the routes of the kind itself. */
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
  const isAboutNamespaces = isOwnNamespaceRead(kind, isRead)

  const handler: Handler = (request, params) => {
    const { name, namespace } = params
    const asked = (isAboutNamespaces ? name : namespace) ?? null
    // Bindings are looked up again, because the server confines their subjects to one namespace.
    const { clusterRole, ...caller } = callerIn(gateway.state(), request.caller, {
      asked,
      nowMs: clock.wallMs(),
    })
    const refuse = (why: string): Error =>
      refusalOf(request, caller.name, hasOwnRole(caller.name) ? why : '') ?? forbidden(kind, name ?? '', why)
    if (clusterRole !== undefined && !includesRole(clusterRole, least))
      throw refuse(`it takes the ClusterRole ${least}`)
    if (isAboutNamespaces && caller.namespace !== null && caller.namespace !== asked)
      throw refuse(
        `it is about the whole cluster; ${caller.name} is bound to the namespace ${caller.namespace}`,
      )
    if (
      name !== undefined &&
      caller.namespace === namespace &&
      kind.isHiddenFrom?.(caller, { name, namespace })
    )
      throw refuse("the name is reserved for the cluster's own settings")
    return route.handler({ ...request, caller }, params)
  }
  return {
    ...route,
    handler,
    ...(isAboutNamespaces ? { access: { ...route.access, scope: 'namespace' } } : {}),
  }
}
