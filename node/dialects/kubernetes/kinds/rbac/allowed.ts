/**
 * Evaluates access reviews: whether a caller may perform a verb on a resource, by the same rules that the routes
 * enforce.
 */

import { type Access, checkCaller } from '../../../../api/requests/access.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import { isOwnNamespaceRead } from '../../access/guard.ts'
import { type BoundCaller, NOWHERE } from '../../access/permissions.ts'
import { includesRole, leastRoleFor } from '../../access/role-rules.ts'
import type { Kind } from '../../core/kind.ts'
import { resourcesOf, verbsOf } from '../../discovery/resources.ts'

/** The `resourceAttributes` of an access review. `*` matches everything. */
export type Attributes = {
  readonly verb?: string
  readonly group?: string
  readonly resource?: string
  readonly subresource?: string
  readonly name?: string
  /** Empty for all namespaces. */
  readonly namespace?: string
}

export type Verdict = { readonly allowed: boolean; readonly reason: string }

const READING: ReadonlySet<string> = new Set(['get', 'list', 'watch'])

const verdict = (caller: BoundCaller, access: Access): Verdict => {
  try {
    checkCaller(caller, 'do this', access)
    return { allowed: true, reason: `allowed by the role ${caller.role}` }
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    return { allowed: false, reason: thrown.why ?? thrown.message }
  }
}

const requiredAccess = (kind: Kind, verb: string, subresource: string): readonly Access[] => {
  if (subresource !== '')
    return (kind.subresources ?? [])
      .filter(other => other.name === subresource && (verb === '*' || other.verb === verb))
      .map(({ access }) => access)
  if (verb === '*') return [kind.access.read, kind.access.write]
  if (READING.has(verb)) return [kind.access.read]
  return verbsOf(kind).includes(verb) ? [kind.access.write] : []
}

/**
 * The access required for unknown resources, and for verbs without a route, such as `impersonate`. As in Kubernetes,
 * only an admin is reported as allowed.
 */
const ANYTHING: Access = { role: 'admin', scope: 'cluster' }

export const isAllowed = (
  caller: BoundCaller,
  kinds: readonly Kind[],
  { verb = '*', group = '', resource = '*', subresource = '', namespace = '', name }: Attributes,
): Verdict => {
  const matching = kinds.filter(
    kind => (resource === '*' || kind.plural === resource) && (group === '*' || kind.group === group),
  )
  const accesses =
    resource === '*' ? [ANYTHING] : matching.flatMap(kind => requiredAccess(kind, verb, subresource))
  if (
    matching.some(({ isNamespaced }) => isNamespaced) &&
    caller.namespace !== null &&
    caller.namespace !== namespace
  )
    return {
      allowed: false,
      reason:
        caller.namespace === NOWHERE ? '' : `${caller.name} is bound to the namespace ${caller.namespace}`,
    }
  const { clusterRole } = caller
  const least = matching
    .filter(({ access }) => access.write.scope !== 'any')
    .map(({ group, plural }) =>
      leastRoleFor({
        group,
        resource: subresource === '' ? plural : `${plural}/${subresource}`,
        isRead: READING.has(verb),
      }),
    )
  if (clusterRole !== undefined && !least.every(role => includesRole(clusterRole, role)))
    return { allowed: false, reason: '' }
  if (name === caller.namespace && matching.length === 1 && isOwnNamespaceRead(matching[0]!, verb === 'get'))
    return verdict(caller, { role: 'viewer', scope: 'namespace' })
  const verdicts = (accesses.length === 0 ? [ANYTHING] : accesses).map(access => verdict(caller, access))
  return verdicts.find(({ allowed }) => !allowed) ?? verdicts[0]!
}

/**
 * Lists the caller's permissions as RBAC rules, one per resource. `callerFor` returns the caller with the permissions
 * that apply to a kind.
 */
export const rulesFor = (
  kinds: readonly Kind[],
  callerFor: (kind: Kind) => BoundCaller,
  namespace = '',
): readonly { readonly verbs: string[]; readonly apiGroups: string[]; readonly resources: string[] }[] =>
  kinds.flatMap(resourcesOf).flatMap(({ name, kind, verbs: known }) => {
    const [resource = '', subresource = ''] = name.split('/')
    const attributes = { group: kind.group, resource, subresource, namespace }
    const verbs = known.filter(verb => isAllowed(callerFor(kind), [kind], { ...attributes, verb }).allowed)
    return verbs.length === 0 ? [] : [{ verbs, apiGroups: [kind.group], resources: [name] }]
  })
