/**
 * Roles, RoleBindings and ClusterRoleBindings. Only bindings to Kubernetes' built-in ClusterRoles are enforced, for
 * service accounts and impersonated users. Everything else is only stored.
 */
import { isSame } from '../../../../../scheduler/index.ts'
import type { Json } from '../../../../api/manifests/json.ts'
import { ROLE_RANKS } from '../../../../peers/caller.ts'
import {
  ADMINS,
  type BoundCaller,
  bindingPermissions,
  callerIn,
  type Permissions,
  type Subject,
} from '../../access/permissions.ts'
import { includesRole } from '../../access/role-rules.ts'
import { NAME } from '../../core/columns.ts'
import { forbidden } from '../../core/errors.ts'
import {
  type Column,
  type FieldProblem,
  type Kind,
  type KindFactory,
  type KindNames,
  type KubernetesDeps,
  kindNames,
} from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { type BuiltIn, withBuiltIn } from '../../stored/built-in.ts'
import { type StoredKind, storedKind } from '../../stored/stored-kind.ts'
import { invalidValue, problemsIn, required } from '../../validation/problems.ts'
import { check, each, needed, oneOf, type Rule, type Rules } from '../../validation/rules.ts'

const GROUP = 'rbac.authorization.k8s.io'
export const API = `${GROUP}/v1`
const ROLE_WARNING =
  'Tutti stores this, but it has no effect: only the ClusterRoles view, edit, admin and cluster-admin are enforced, for service accounts'
const USER_WARNING =
  'this has an effect for service accounts, and with --as: other users get their permissions from their tokens (tutti kubeconfig --role)'

const subjectsOf = ({ subjects }: KubernetesObject, kind: string): string =>
  ((subjects ?? []) as unknown as readonly Subject[])
    .filter(subject => subject.kind === kind)
    .map(({ name, namespace }) => (namespace === undefined ? name : `${namespace}/${name}`))
    .join(', ')

const BINDING_COLUMNS: readonly Column[] = [
  {
    name: 'Role',
    cell(object) {
      const { kind = '', name = '' } = roleRefOf(object)
      return `${kind}/${name}`
    },
  },
  { name: 'Users', isWide: true, cell: object => subjectsOf(object, 'User') },
  { name: 'Groups', isWide: true, cell: object => subjectsOf(object, 'Group') },
  { name: 'ServiceAccounts', isWide: true, cell: object => subjectsOf(object, 'ServiceAccount') },
]

type RoleRef = { readonly apiGroup?: string; readonly kind?: string; readonly name?: string }

const roleRefOf = ({ roleRef }: KubernetesObject): RoleRef => (roleRef ?? {}) as RoleRef

const withDefaults = (document: KubernetesObject): KubernetesObject => ({
  ...document,
  roleRef: { apiGroup: GROUP, ...roleRefOf(document) },
})

const kindAmong =
  (...kinds: readonly string[]): Rule =>
  (value = '', path) =>
    oneOf(...kinds)(value, path, {})

/**
 * Validates a binding. `roleRef` is immutable, so that a user who may edit the subjects cannot grant them another role.
 */
const bindingProblems =
  ({ isNamespaced }: KindNames) =>
  (document: KubernetesObject, before: KubernetesObject | null): readonly FieldProblem[] => {
    const { roleRef, subjects = null } = document
    const kinds = isNamespaced ? ['Role', 'ClusterRole'] : ['ClusterRole']
    const isChanged = before !== null && !isSame(withDefaults(before).roleRef, roleRef)
    const subject: Rules = {
      name: needed(),
      kind: kindAmong('ServiceAccount', 'User', 'Group'),
      namespace: (value, path, { kind }) =>
        kind === 'ServiceAccount' && !value && !isNamespaced ? [required(path)] : [],
    }
    return problemsIn(
      check(roleRef, { kind: kindAmong(...kinds), name: needed() }, 'roleRef'),
      each(subject)(subjects as Json, 'subjects', {}),
      isChanged && invalidValue('roleRef', roleRef, 'cannot change roleRef'),
    )
  }

const isAccount = ({ kind, name }: Subject): boolean =>
  kind === 'ServiceAccount' || name.startsWith('system:serviceaccount')

/**
 * Privilege escalation prevention: a caller may grant only permissions that it holds. Otherwise an operator could
 * create an admin. Throws 403.
 */
const checkEscalation = (caller: BoundCaller, kind: KindNames, name: string, rights: Permissions): void => {
  const { role, grants, namespace, clusterRole = 'view' } = rights
  const holds =
    includesRole(caller.clusterRole ?? 'cluster-admin', clusterRole) &&
    ROLE_RANKS[caller.role] >= ROLE_RANKS[role] &&
    (caller.role === 'admin' || grants.every(grant => caller.grants.includes(grant))) &&
    (caller.namespace === null || caller.namespace === namespace)
  if (holds) return
  const needed = [`the role ${role}`, ...grants].join(', ')
  throw forbidden(
    kind,
    name,
    `user "${caller.name}" is attempting to grant RBAC permissions not currently held: ${needed}`,
  )
}

const bindingKind = (deps: KubernetesDeps, names: KindNames): Kind => {
  const stored = storedKind(deps, { ...names, columns: BINDING_COLUMNS })
  return {
    ...stored,
    withDefaults,
    problemsOf: bindingProblems(names),
    async put(input) {
      const { request, document } = input
      const rights = bindingPermissions(document)
      if (rights !== null) {
        const context = { target: rights.namespace, nowMs: deps.clock.wallMs() }
        checkEscalation(
          callerIn(deps.gateway.state(), request.caller, context),
          names,
          document.metadata.name,
          rights,
        )
      }
      const warnings = await stored.put!(input)
      if (rights === null) return [...warnings, ROLE_WARNING]
      const subjects = (document.subjects ?? []) as unknown as readonly Subject[]
      return subjects.every(isAccount) ? warnings : [...warnings, USER_WARNING]
    },
  }
}

/** The settings that Role and ClusterRole share. */
export const ROLE = {
  warning: ROLE_WARNING,
  columns: [NAME, { name: 'Created At', cell: ({ metadata }) => metadata.creationTimestamp ?? '' }],
} satisfies Partial<StoredKind>

/** The default `cluster-admin` binding, which every Kubernetes cluster has. */
const ADMIN_BINDING: BuiltIn = {
  metadata: { name: 'cluster-admin' },
  roleRef: { apiGroup: GROUP, kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ apiGroup: GROUP, kind: 'Group', name: ADMINS }],
}

export const roleKinds: KindFactory = deps => [
  storedKind(deps, { ...kindNames(API, 'Role'), ...ROLE }),
  bindingKind(deps, kindNames(API, 'RoleBinding')),
  withBuiltIn(deps, bindingKind(deps, kindNames(API, 'ClusterRoleBinding', { isNamespaced: false })), () => [
    ADMIN_BINDING,
  ]),
]
