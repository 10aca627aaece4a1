/**
 * Role-based access control (RBAC): each operation declares the role and permission that it requires, and each caller
 * has a role and permissions.
 */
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
  /** The lowest role that may call the operation. */
  readonly role: Role
  /** A permission that is required in addition to the role. Admins have all permissions. */
  readonly grant?: Grant
  /**
   * What a caller that is bound to a namespace may do. `namespace`: see and change only its own namespace. `cluster`:
   * nothing, it is denied. `any`: everything, because the response concerns only the caller and the daemon.
   */
  readonly scope: 'namespace' | 'cluster' | 'any'
}

/** Throws E_FORBIDDEN. */
export const checkAccess = ({ caller, method, path }: ApiRequest, access: Access): void =>
  checkCaller(caller, `${method} ${path}`, access)

/** Admins have all permissions. */
export const hasGrant = ({ role, grants }: Caller, grant: Grant): boolean =>
  role === 'admin' || grants.includes(grant)

/** `action` completes the error message "the role R may not …". Throws E_FORBIDDEN. */
export const checkCaller = (caller: Caller, action: string, { role, grant, scope }: Access): void => {
  const deny = (why: string, hint: string): never => {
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
    deny(
      `it requires the ${role} role; ${caller.name} has ${caller.role}`,
      `on a node: tutti token create --role ${role}`,
    )
  if (grant !== undefined && !hasGrant(caller, grant))
    deny(
      `it requires the permission ${grant}, which only admins have by default`,
      `on a node: tutti token create --role ${role} --allow ${grant}`,
    )
  if (scope === 'cluster' && caller.namespace !== null)
    deny(
      `it is cluster-wide; ${caller.name} is bound to the namespace ${caller.namespace}`,
      `on a node: tutti token create --role ${role}`,
    )
}

/**
 * Qualifies the names in a route's parameters with the caller's namespace, if it is bound to one. Throws E_FORBIDDEN
 * for any other namespace, whether or not that exists.
 */
export const withinNamespace = (params: Names, { caller }: ApiRequest, state: State): Names =>
  caller.namespace === null
    ? params
    : Object.fromEntries(
        Object.entries(params).map(([key, text]) => [
          key,
          key === 'target'
            ? ownTarget(text, caller, state)
            : UNQUALIFIED.has(key)
              ? text
              : ownName(text, caller),
        ]),
      )

/** Route parameters that name nothing within a namespace. */
const UNQUALIFIED: ReadonlySet<string> = new Set(['node', 'label'])

type Names = Readonly<Record<string, string>>

/**
 * Like `ownName`, but also accepts a pod id. Never use it for a name to write: an id has no slash, so it would land in
 * the default namespace.
 */
export const ownTarget = (text: string, caller: Caller, state: State): string => {
  const pod = state.pods.get(text as PodId)
  return pod !== undefined && isOwn(pod.workload, caller) ? text : ownName(text, caller)
}

/**
 * Qualifies the name of a workload, slot or object with the caller's namespace, if it is bound to one. Other callers
 * qualify names themselves.
 */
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
