/**
 * Resolves the permissions of service accounts and impersonated users. A binding to one of Kubernetes' built-in
 * ClusterRoles grants the corresponding Tutti role, which role-rules.ts narrows by resource. Bindings to any other role
 * have no effect. Pure.
 */
import {
  type ClusterObject,
  DEFAULT_NAMESPACE,
  type Grant,
  inNamespace,
  memoized,
  namespaceOf,
  type State,
} from '../../../../scheduler/index.ts'
import { accountUserName } from '../../../ca/account-token.ts'
import type { Caller } from '../../../peers/caller.ts'
import { defineRows, type KubernetesObject, writtenIn } from '../core/object.ts'
import { CLUSTER_ROLES, type ClusterRole } from './role-rules.ts'

export type Account = { readonly namespace: string; readonly account: string }

/** A user name and groups, as the subjects of bindings refer to them. */
export type User = { readonly name: string; readonly groups: readonly string[] }

export type Permissions = Pick<Caller, 'role' | 'namespace' | 'grants'> & {
  /** The ClusterRole of the binding. Absent if the permissions do not come from a binding. */
  readonly clusterRole?: ClusterRole
}

export type BoundCaller = Caller & Pick<Permissions, 'clusterRole'>

/** A name that no namespace can have. A caller that is confined to it sees nothing, on nodes of any version. */
export const NOWHERE = '-'
const NONE: Permissions = { role: 'viewer', namespace: NOWHERE, grants: [] }

const EDIT_GRANTS: readonly Grant[] = ['exec', 'copy', 'secrets']
export const ROLES: Readonly<Record<ClusterRole, Omit<Permissions, 'namespace'>>> = {
  view: { role: 'viewer', grants: [] },
  edit: { role: 'operator', grants: EDIT_GRANTS },
  admin: { role: 'operator', grants: EDIT_GRANTS },
  'cluster-admin': { role: 'admin', grants: [] },
}

export type Subject = { readonly kind: string; readonly name: string; readonly namespace?: string }

type Binding = { readonly rights: Permissions; readonly subjects: readonly Subject[] }

/** Returns the permissions that a binding grants, or null if the binding has no effect. */
export const bindingPermissions = ({ kind, metadata, roleRef }: KubernetesObject): Permissions | null => {
  const { kind: roleKind, name } = (roleRef ?? {}) as { readonly kind?: string; readonly name?: string }
  const clusterRole = CLUSTER_ROLES.find(each => each === name)
  if (roleKind !== 'ClusterRole' || clusterRole === undefined) return null
  const given = { ...ROLES[clusterRole], clusterRole }
  if (kind === 'ClusterRoleBinding') return { ...given, namespace: null }
  const namespace = metadata.namespace ?? 'default'
  // Tutti's admin role is always cluster-wide, so `cluster-admin` within a namespace maps to operator.
  return given.role === 'admin'
    ? { role: 'operator', grants: EDIT_GRANTS, namespace, clusterRole }
    : { ...given, namespace }
}

const ROLE_BINDINGS = defineRows('rolebindings')
const CLUSTER_ROLE_BINDINGS = defineRows('clusterrolebindings')

const bindingOf = memoized((row: ClusterObject): Binding | null => {
  const document = writtenIn(row) as KubernetesObject
  const isWide = CLUSTER_ROLE_BINDINGS.is(row)
  const rights = bindingPermissions({
    ...document,
    kind: isWide ? 'ClusterRoleBinding' : 'RoleBinding',
    metadata: { ...document.metadata, namespace: namespaceOf(row.spec.name) },
  })
  return rights && { rights, subjects: (document.subjects ?? []) as unknown as readonly Subject[] }
})

export const AUTHENTICATED = 'system:authenticated'

export const userOf = (account: Account): User => ({
  name: accountUserName(account),
  groups: ['system:serviceaccounts', `system:serviceaccounts:${account.namespace}`, AUTHENTICATED],
})

const matchesSubject = (
  { name, groups }: User,
  subject: Subject,
  { namespace: own }: Pick<Permissions, 'namespace'>,
): boolean => {
  if (subject.kind === 'Group') return groups.includes(subject.name)
  if (subject.kind === 'User') return subject.name === name
  const account = { namespace: subject.namespace ?? own ?? '', account: subject.name }
  return subject.kind === 'ServiceAccount' && accountUserName(account) === name
}

const rankOf = ({ clusterRole = 'view' }: Permissions): number => CLUSTER_ROLES.indexOf(clusterRole)

/**
 * Returns the highest permissions that bindings grant to a user. `target` is the namespace of the request, or null if
 * the request spans all namespaces or is cluster-scoped.
 */
export const boundPermissions = (
  state: Pick<State, 'objects'>,
  user: User,
  target: string | null,
): Permissions => {
  let best: Permissions | null = null
  const local = target === null ? [] : ROLE_BINDINGS.list(state, target)
  for (const row of [...local, ...CLUSTER_ROLE_BINDINGS.list(state)]) {
    const binding = bindingOf(row)
    if (binding === null) continue
    const { rights, subjects } = binding
    if (!subjects.some(subject => matchesSubject(user, subject, rights))) continue
    const lead = best === null ? 1 : rankOf(rights) - rankOf(best)
    // Between equal roles, prefer the cluster-wide binding, which includes the namespaced one.
    if (lead > 0 || (lead === 0 && rights.namespace === null)) best = rights
  }
  return best ?? NONE
}

/**
 * Converts permissions for the server, which knows only Tutti's roles. `view`, `edit` and `admin` grant nothing
 * cluster-scoped, such as nodes, in any API. So they are confined to one namespace per request, and only guard.ts
 * widens them for lists across all namespaces.
 */
export const confined = (
  { clusterRole, ...rights }: Permissions,
  target: string | null,
): Omit<Permissions, 'clusterRole'> =>
  clusterRole === undefined || rights.role === 'admin'
    ? rights
    : { ...rights, namespace: rights.namespace ?? target ?? DEFAULT_NAMESPACE }

const ADMIN: Permissions = { role: 'admin', namespace: null, grants: [] }
export const ADMINS = 'system:masters'
/** The name of the caller on a node's unix socket. */
export const LOCAL_ADMIN = 'local'

/**
 * Whether the caller is a Tutti token or a local admin. Those have a role of their own, and bindings do not apply to
 * them.
 */
export const hasOwnRole = (name: string): boolean =>
  name.startsWith('token/') || name.split('/')[0] === LOCAL_ADMIN

/**
 * Returns the permissions of a user who is impersonated, or is the subject of an access review. Tutti's tokens are the
 * users `token/NAME`.
 */
export const userPermissions = (
  state: Pick<State, 'objects' | 'tokens'>,
  user: User,
  { target, nowMs }: { readonly target: string | null; readonly nowMs: number },
): Permissions => {
  if (user.name === LOCAL_ADMIN || user.groups.includes(ADMINS)) return ADMIN
  const token = state.tokens.get(/^token\/(.+)$/.exec(user.name)?.[1] ?? '')
  if (token?.kind !== 'api' || token.revoked || token.expiresAtMs <= nowMs)
    return boundPermissions(state, user, target)
  return { role: token.role, namespace: token.namespace ?? null, grants: token.grants ?? [] }
}

/** Returns the stored ServiceAccount, or null. The account `default` exists in every namespace even without a row. */
export const accountRow = (
  { objects }: Pick<State, 'objects'>,
  { namespace, account }: Account,
): ClusterObject | null => objects.get(`serviceaccounts/${inNamespace(namespace, account)}`) ?? null

/** Returns null if the caller is not a service account. */
export const accountOfCaller = ({ name }: Pick<Caller, 'name'>): Account | null => {
  const [, namespace, account] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(name) ?? []
  return namespace === undefined || account === undefined ? null : { namespace, account }
}

/**
 * Returns the caller with its permissions in the target namespace. A Tutti token has the same permissions in every
 * namespace.
 */
export const callerIn = (
  state: Pick<State, 'objects' | 'tokens'>,
  caller: Caller,
  context: { readonly target: string | null; readonly nowMs: number },
): BoundCaller => {
  const { name, impersonation } = caller
  if (impersonation !== undefined)
    return { ...caller, ...userPermissions(state, { name, groups: impersonation.groups }, context) }
  const account = accountOfCaller(caller)
  return account === null
    ? caller
    : { ...caller, ...boundPermissions(state, userOf(account), context.target) }
}
