/**
 * What a service account may do, and a user that another caller acts as: bindings to the roles that Kubernetes has from the start give them the
 * roles of Tutti, which role-rules.ts narrows. All other roles have no effect. Pure.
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

/** As bindings name it. */
export type User = { readonly name: string; readonly groups: readonly string[] }

export type Rights = Pick<Caller, 'role' | 'namespace' | 'grants'> & {
  /** The binding's role. Absent: the rights are from no binding. */
  readonly clusterRole?: ClusterRole
}

export type BoundCaller = Caller & Pick<Rights, 'clusterRole'>

/** No namespace has this name, so such a caller sees nothing, on nodes of all versions. */
export const NOWHERE = '-'
const NONE: Rights = { role: 'viewer', namespace: NOWHERE, grants: [] }

const EDIT_GRANTS: readonly Grant[] = ['exec', 'copy', 'secrets']
export const ROLES: Readonly<Record<ClusterRole, Omit<Rights, 'namespace'>>> = {
  view: { role: 'viewer', grants: [] },
  edit: { role: 'operator', grants: EDIT_GRANTS },
  admin: { role: 'operator', grants: EDIT_GRANTS },
  'cluster-admin': { role: 'admin', grants: [] },
}

export type Subject = { readonly kind: string; readonly name: string; readonly namespace?: string }

type Binding = { readonly rights: Rights; readonly subjects: readonly Subject[] }

/** Null: it has no effect. */
export const rightsOfBinding = ({ kind, metadata, roleRef }: KubernetesObject): Rights | null => {
  const { kind: roleKind, name } = (roleRef ?? {}) as { readonly kind?: string; readonly name?: string }
  const clusterRole = CLUSTER_ROLES.find(each => each === name)
  if (roleKind !== 'ClusterRole' || clusterRole === undefined) return null
  const given = { ...ROLES[clusterRole], clusterRole }
  if (kind === 'ClusterRoleBinding') return { ...given, namespace: null }
  const namespace = metadata.namespace ?? 'default'
  // An admin of Tutti is one of the whole cluster.
  return given.role === 'admin'
    ? { role: 'operator', grants: EDIT_GRANTS, namespace, clusterRole }
    : { ...given, namespace }
}

const ROLE_BINDINGS = defineRows('rolebindings')
const CLUSTER_ROLE_BINDINGS = defineRows('clusterrolebindings')

const bindingOf = memoized((row: ClusterObject): Binding | null => {
  const document = writtenIn(row) as KubernetesObject
  const isWide = CLUSTER_ROLE_BINDINGS.is(row)
  const rights = rightsOfBinding({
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

const isMeant = (
  { name, groups }: User,
  subject: Subject,
  { namespace: own }: Pick<Rights, 'namespace'>,
): boolean => {
  if (subject.kind === 'Group') return groups.includes(subject.name)
  if (subject.kind === 'User') return subject.name === name
  const account = { namespace: subject.namespace ?? own ?? '', account: subject.name }
  return subject.kind === 'ServiceAccount' && accountUserName(account) === name
}

const rankOf = ({ clusterRole = 'view' }: Rights): number => CLUSTER_ROLES.indexOf(clusterRole)

/** By bindings. `asked`: the namespace that a request is about; null: all, or none. */
export const boundRights = (state: Pick<State, 'objects'>, user: User, asked: string | null): Rights => {
  let best: Rights | null = null
  const local = asked === null ? [] : ROLE_BINDINGS.list(state, asked)
  for (const row of [...local, ...CLUSTER_ROLE_BINDINGS.list(state)]) {
    const binding = bindingOf(row)
    if (binding === null) continue
    const { rights, subjects } = binding
    if (!subjects.some(subject => isMeant(user, subject, rights))) continue
    const lead = best === null ? 1 : rankOf(rights) - rankOf(best)
    // Of two equal ones, that for the whole cluster includes the other.
    if (lead > 0 || (lead === 0 && rights.namespace === null)) best = rights
  }
  return best ?? NONE
}

/**
 * For the server, which knows only the roles of Tutti. `view`, `edit` and `admin` give nothing about the cluster itself, such as its nodes, in any
 * API. So they count for one namespace at a time, and only guard.ts widens them to lists of all namespaces.
 */
export const confined = (
  { clusterRole, ...rights }: Rights,
  asked: string | null,
): Omit<Rights, 'clusterRole'> =>
  clusterRole === undefined || rights.role === 'admin'
    ? rights
    : { ...rights, namespace: rights.namespace ?? asked ?? DEFAULT_NAMESPACE }

const ADMIN: Rights = { role: 'admin', namespace: null, grants: [] }
export const ADMINS = 'system:masters'
/** The caller on the unix socket of a node. */
export const LOCAL_ADMIN = 'local'

/** Tokens of Tutti and local admins have a role, and no binding is about them. */
export const hasOwnRole = (name: string): boolean =>
  name.startsWith('token/') || name.split('/')[0] === LOCAL_ADMIN

/** What a user may do that another caller acts as, or asks about. Tokens of Tutti are users too. */
export const rightsOfUser = (
  state: Pick<State, 'objects' | 'tokens'>,
  user: User,
  { asked, nowMs }: { readonly asked: string | null; readonly nowMs: number },
): Rights => {
  if (user.name === LOCAL_ADMIN || user.groups.includes(ADMINS)) return ADMIN
  const token = state.tokens.get(/^token\/(.+)$/.exec(user.name)?.[1] ?? '')
  if (token?.kind !== 'api' || token.revoked || token.expiresAtMs <= nowMs)
    return boundRights(state, user, asked)
  return { role: token.role, namespace: token.namespace ?? null, grants: token.grants ?? [] }
}

/** Each namespace has an account `default`, whether or not a client has written it. */
export const accountRow = (
  { objects }: Pick<State, 'objects'>,
  { namespace, account }: Account,
): ClusterObject | null => objects.get(`serviceaccounts/${inNamespace(namespace, account)}`) ?? null

/** Null: the caller is no service account. */
export const accountOfCaller = ({ name }: Pick<Caller, 'name'>): Account | null => {
  const [, namespace, account] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(name) ?? []
  return namespace === undefined || account === undefined ? null : { namespace, account }
}

/** With the rights that the caller has in this namespace. Those of a token are the same everywhere. */
export const callerIn = (
  state: Pick<State, 'objects' | 'tokens'>,
  caller: Caller,
  place: { readonly asked: string | null; readonly nowMs: number },
): BoundCaller => {
  const { name, impersonation } = caller
  if (impersonation !== undefined)
    return { ...caller, ...rightsOfUser(state, { name, groups: impersonation.groups }, place) }
  const account = accountOfCaller(caller)
  return account === null ? caller : { ...caller, ...boundRights(state, userOf(account), place.asked) }
}
