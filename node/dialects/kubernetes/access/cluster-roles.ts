/** ClusterRoles: those that have an effect (rights.ts), with what they allow, and those of clients. */
import type { KubernetesDeps } from '../deps.ts'
import { type Kind, kindNames } from '../kind.ts'
import { type BuiltIn, withBuiltIn } from '../stored/built-in.ts'
import { storedKind } from '../stored/stored-kind.ts'
import { rulesFor } from './allowed.ts'
import { ROLES } from './rights.ts'
import { CLUSTER_ROLES } from './role-rules.ts'
import { API, ROLE } from './roles.ts'

const EVERYTHING = [
  { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
  { nonResourceURLs: ['*'], verbs: ['*'] },
]

/** `all`: every kind of the API, once they are made. */
export const clusterRoleKind = (deps: KubernetesDeps, all: () => readonly Kind[]): Kind => {
  const stored = storedKind(deps, { ...kindNames(API, 'ClusterRole', { isNamespaced: false }), ...ROLE })
  const builtIn = (): readonly BuiltIn[] =>
    CLUSTER_ROLES.map(name => ({
      metadata: { name, labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } },
      rules:
        name === 'cluster-admin'
          ? EVERYTHING
          : rulesFor(all(), () => ({
              ...ROLES[name],
              clusterRole: name,
              name,
              namespace: null,
              via: null,
              from: null,
            })),
    }))
  return withBuiltIn(deps, stored, builtIn)
}
