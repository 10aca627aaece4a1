/**
 * The resources that the ClusterRoles `view`, `edit` and `admin` may read and write, as in the bootstrap policy of
 * Kubernetes 1.32 (plugin/pkg/auth/authorizer/rbac/bootstrappolicy). Any resource that is not listed requires
 * `cluster-admin`. Pure.
 */

/** The built-in ClusterRoles in ascending order: each includes the permissions of the earlier ones. */
export const CLUSTER_ROLES = ['view', 'edit', 'admin', 'cluster-admin'] as const

export type ClusterRole = (typeof CLUSTER_ROLES)[number]

export const includesRole = (held: ClusterRole, required: ClusterRole): boolean =>
  CLUSTER_ROLES.indexOf(held) >= CLUSTER_ROLES.indexOf(required)

type Rule = {
  readonly read: ClusterRole
  readonly write: ClusterRole
  /** Resource names by API group. */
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
    // Writable endpoints could route a Service into another namespace (CVE-2021-25740).
    write: 'cluster-admin',
    resources: {
      '': ['endpoints', 'limitranges', 'namespaces', 'pods/log', 'resourcequotas'],
      apps: ['controllerrevisions'],
      'discovery.k8s.io': ['endpointslices'],
      // In Kubernetes, metrics-server aggregates this rule into `view`.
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

export type RoleRequest = {
  readonly group: string
  /** A resource or subresource, such as `pods` or `pods/exec`. */
  readonly resource: string
  readonly isRead: boolean
}

/**
 * Returns the lowest ClusterRole that allows a request. Reading `status` requires the same role as reading the object.
 * Writing it requires `cluster-admin`, because only controllers do so.
 */
export const leastRoleFor = ({ group, resource, isRead }: RoleRequest): ClusterRole => {
  const name = isRead ? resource.replace(/\/status$/, '') : resource
  const rule = RULES.find(
    ({ resources }) => Object.hasOwn(resources, group) && resources[group]!.includes(name),
  )
  return rule?.[isRead ? 'read' : 'write'] ?? 'cluster-admin'
}
