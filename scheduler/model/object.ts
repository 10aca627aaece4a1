/** Cluster objects: everything other than workloads that clients store, such as services, volumes and configs. */
import type { Config, ConfigVersion } from './config.ts'
import type { Resources } from './container.ts'
import type { Deployment } from './deployment.ts'
import type { Labels, Meta } from './meta.ts'
import type { Policy } from './policy.ts'
import type { AssignedService, Service } from './service.ts'
import type { ServedSite } from './site.ts'
import type { Volume, VolumeStatus } from './volume.ts'

/**
 * A generic object, such as a network, an RBAC role or a disruption budget. Its content is in its manifest. The
 * optional fields hold the parts that the core acts on.
 */
export type Stored = {
  readonly type: 'stored'
  /** The object's kind, such as `network` or `role`. Names are unique within a kind. */
  readonly kind: string
  /** For a quota: its limits. Released versions stored the limits only in the manifest. */
  readonly quota?: Quota
  /** For an ingress: its HTTP routes. */
  readonly sites?: readonly ServedSite[]
  /**
   * The ingress class of `sites`. Tutti serves the sites unless the cluster runs its own controller for this class. If
   * absent, Tutti always serves them.
   */
  readonly siteClass?: string
  /** For a network policy: its rules. */
  readonly policy?: Policy
  readonly deployment?: Deployment
  /** For a tenant: its fair-share settings. */
  readonly share?: ShareSettings
  /** For a framework (an external scheduler): the role, or tenant, for which it accepts resource offers. */
  readonly role?: string
  /** For a multi-role framework: all its roles. It may use resources that are reserved for any of them. */
  readonly roles?: readonly string[]
  /**
   * For a framework: its failover timeout. If its scheduler is disconnected for longer, the framework and all its tasks
   * are removed. Defaults to 0.
   */
  readonly failoverMs?: number
  /**
   * For a reservation, which is named by a node's id: the resources on that node that are offered only to frameworks
   * with these roles.
   */
  readonly reserved?: readonly ReservedPart[]
}

export type ReservedPart = Resources & { readonly role: string }

/** A tenant's fair-share settings. An absent amount means no guarantee or no limit. */
export type ShareSettings = {
  /** The tenant's weight in dominant resource fairness. Defaults to 1. */
  readonly weight?: number
  readonly guarantee?: Partial<Resources>
  readonly limit?: Partial<Resources>
}

/** A resource quota: the total that the pods of a namespace may use. */
export type Quota = {
  /** The limits by resource name, as quantities such as `500m`, `1Gi` or `3`. */
  readonly hard: Readonly<Record<string, string>>
  /**
   * The quota applies only to workloads that match all of these scopes, such as `BestEffort`. If empty, it applies to
   * all workloads.
   */
  readonly scopes: readonly string[]
}

/** The part of an object that a client writes. */
export type ObjectSpec = {
  /** The object's name, including its namespace, in the same format as a workload's name. */
  readonly name: string
  readonly labels?: Labels
} & (Service | Volume | Config | Stored)

export type ClusterObject = Meta & {
  readonly spec: ObjectSpec
  /** For a config: its previous versions, oldest first. Absent if there are none. */
  readonly versions?: readonly ConfigVersion[]
  /**
   * For a config: set if a client has deleted it while workloads still use it. The row is deleted after the last of
   * them is gone.
   */
  readonly isRemoved?: true
  /** For a service: the virtual IP address and node ports that `apply` allocated. Absent if it allocated neither. */
  readonly assigned?: AssignedService
  /** For a volume: its standbys, backups and activations. Absent if it never had any. */
  readonly status?: VolumeStatus
}
