/**
 * What the ClusterRoles `view`, `edit` and `admin` allow, resource by resource, as in the bootstrap policy of Kubernetes 1.32
 * (plugin/pkg/auth/authorizer/rbac/bootstrappolicy). Whatever is not listed takes `cluster-admin`. Pure.
 */

/** Each includes those before it. */
export const CLUSTER_ROLES = ['view', 'edit', 'admin', 'cluster-admin'] as const

export type ClusterRole = (typeof CLUSTER_ROLES)[number]

export const includesRole = (held: ClusterRole, wanted: ClusterRole): boolean =>
  CLUSTER_ROLES.indexOf(held) >= CLUSTER_ROLES.indexOf(wanted)

type Rule = {
  readonly read: ClusterRole
  readonly write: ClusterRole
  /** By API group. */
  readonly resources: Readonly<Record<string, readonly string[]>>
}

const SCALED = ['deployments', 'replicasets', 'statefulsets']

const RULES: readonly Rule[] = [
  {
    read: 'view',
    write: 'edit',
    resources: {
      '': [
        ...['configmaps', 'events', 'persistentvolumeclaims', 'pods', 'serviceaccounts', 'services'],
        ...['replicationcontrollers', 'replicationcontrollers/scale'],
      ],
      apps: ['daemonsets', ...SCALED, ...SCALED.map(plural => `${plural}/scale`)],
      autoscaling: ['horizontalpodautoscalers'],
      batch: ['cronjobs', 'jobs'],
      'events.k8s.io': ['events'],
      'networking.k8s.io': ['ingresses', 'networkpolicies'],
      policy: ['poddisruptionbudgets'],
    },
  },
  {
    read: 'view',
    // Written endpoints can lead a Service into another namespace (CVE-2021-25740).
    write: 'cluster-admin',
    resources: {
      '': ['endpoints', 'limitranges', 'namespaces', 'pods/log', 'resourcequotas'],
      apps: ['controllerrevisions'],
      'discovery.k8s.io': ['endpointslices'],
      // The metrics server adds this to `view`.
      'metrics.k8s.io': ['pods'],
    },
  },
  {
    read: 'edit',
    write: 'edit',
    resources: {
      '': ['pods/attach', 'pods/eviction', 'pods/exec', 'pods/portforward', 'secrets'],
      'coordination.k8s.io': ['leases'],
    },
  },
  {
    read: 'admin',
    write: 'admin',
    resources: {
      'authorization.k8s.io': ['localsubjectaccessreviews'],
      'rbac.authorization.k8s.io': ['rolebindings', 'roles'],
    },
  },
]

export type RoleQuestion = {
  readonly group: string
  /** `pods`, `pods/exec` */
  readonly resource: string
  readonly isRead: boolean
}

/** The status of an object is read with the object, and only controllers write it. */
export const leastRoleFor = ({ group, resource, isRead }: RoleQuestion): ClusterRole => {
  const name = isRead ? resource.replace(/\/status$/, '') : resource
  const rule = RULES.find(
    ({ resources }) => Object.hasOwn(resources, group) && resources[group]!.includes(name),
  )
  return rule?.[isRead ? 'read' : 'write'] ?? 'cluster-admin'
}
