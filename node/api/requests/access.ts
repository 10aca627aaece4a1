/** Access control: an operation declares the role and permission that it takes, and a caller has some. */
import {
  type Grant,
  inNamespace,
  namespaceOf,
  type PodId,
  type Role,
  type State,
} from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { type Caller, ROLE_RANKS } from '../../peers/caller.ts'
import type { ApiRequest } from './request.ts'

export type Access = {
  /** The least role that may call it. */
  readonly role: Role
  /** A permission that it takes beside the role. Admins have all of them. */
  readonly grant?: Grant
  /**
   * `namespace`: a caller that is bound to a namespace sees and changes only that. `cluster`: such a caller is refused.
   * `any`: the answer is only about the caller and the program.
   */
  readonly scope: 'namespace' | 'cluster' | 'any'
}

/** Throws E_FORBIDDEN. */
export const checkAccess = ({ caller, method, path }: ApiRequest, access: Access): void =>
  checkCaller(caller, `${method} ${path}`, access)

/** Admins have all permissions. */
export const hasGrant = ({ role, grants }: Caller, grant: Grant): boolean =>
  role === 'admin' || grants.includes(grant)

/** `action` completes "may not …". Throws E_FORBIDDEN. */
export const checkCaller = (caller: Caller, action: string, { role, grant, scope }: Access): void => {
  const refuse = (why: string, hint: string): never => {
    const facts = {
      caller: caller.name,
      role: caller.role,
      needed: role,
      ...(grant === undefined ? {} : { grant }),
    }
    throw new Failure('E_FORBIDDEN', {
      message: `the role ${caller.role} may not ${action}`,
      why,
      try: hint,
      facts,
    })
  }
  if (ROLE_RANKS[caller.role] < ROLE_RANKS[role])
    refuse(
      `it takes the role ${role}; ${caller.name} has ${caller.role}`,
      `on a node: tutti token create --role ${role}`,
    )
  if (grant !== undefined && !hasGrant(caller, grant))
    refuse(
      `it takes the permission ${grant}, which no role but admin brings`,
      `on a node: tutti token create --role ${role} --allow ${grant}`,
    )
  if (scope === 'cluster' && caller.namespace !== null)
    refuse(
      `it is about the whole cluster; ${caller.name} is bound to the namespace ${caller.namespace}`,
      `on a node: tutti token create --role ${role}`,
    )
}

/**
 * The names in a route's parameters with the namespace of a bound caller. Throws E_FORBIDDEN for another namespace, whether
 * or not it exists.
 */
export const withinNamespace = (params: Names, { caller }: ApiRequest, state: State): Names =>
  caller.namespace === null
    ? params
    : Object.fromEntries(
        Object.entries(params).map(([key, text]) => [
          key,
          key === 'target' ? ownTarget(text, caller, state) : ownName(text, caller),
        ]),
      )

type Names = Readonly<Record<string, string>>

/** `ownName` for what may also be the id of a pod. Never for a name to write: an id has no slash, so it would be in the default namespace. */
export const ownTarget = (text: string, caller: Caller, state: State): string => {
  const pod = state.pods.get(text as PodId)
  return pod !== undefined && isOwn(pod.workload, caller) ? text : ownName(text, caller)
}

/** The name of a workload, slot or object with the namespace of a bound caller. Other callers write it themselves. */
export const ownName = (text: string, caller: Caller): string => {
  const { namespace } = caller
  if (namespace === null) return text.startsWith('default/') ? text.slice('default/'.length) : text
  const isBare = !text.includes('/')
  if (!isBare && namespaceOf(text) !== namespace) throw foreignNamespace(text, caller)
  return inNamespace(namespace, isBare ? text : text.slice(namespace.length + 1))
}

/** Whether the caller may see a workload and its pods. */
export const isOwn = (name: string, { namespace }: Pick<Caller, 'namespace'>): boolean =>
  namespace === null || namespaceOf(name) === namespace

const foreignNamespace = (text: string, caller: Caller): Failure =>
  new Failure('E_FORBIDDEN', {
    message: `${text} is in another namespace`,
    why: `${caller.name} is bound to the namespace ${caller.namespace}`,
    try: 'tutti ps',
    facts: { target: text, namespace: caller.namespace },
  })
