/**
 * The ClusterRole kind: the built-in roles that Tutti enforces (access/permissions.ts), with their rules, and the roles
 * that clients store.
 */

import { ROLES } from '../../access/permissions.ts'
import { CLUSTER_ROLES } from '../../access/role-rules.ts'
import { type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import { type BuiltIn, withBuiltIn } from '../../stored/built-in.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { rulesFor } from './allowed.ts'
import { API, ROLE } from './roles.ts'

const EVERYTHING = [
  { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
  { nonResourceURLs: ['*'], verbs: ['*'] },
]

/** `all` returns every kind of the API. It may be called only after all kinds are created. */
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
