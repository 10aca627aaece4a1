/** Cluster objects: what clients store apart from workloads. */
import type { Config, ConfigVersion } from './config.ts'
import type { Resources } from './container.ts'
import type { Deployment } from './deployment.ts'
import type { Labels, Meta } from './meta.ts'
import type { Policy } from './policy.ts'
import type { AssignedService, Service } from './service.ts'
import type { ServedSite } from './site.ts'
import type { Volume } from './volume.ts'

/** Kept for its clients only, as its manifest: a network, a role, a disruption budget. */
export type Stored = {
  readonly type: 'stored'
  /** `network`, `role`: a name is unique among the objects of one kind. */
  readonly kind: string
  /** The limits of a quota. Released versions stored them only in the manifest. */
  readonly quota?: Quota
  /** Of an ingress. */
  readonly sites?: readonly ServedSite[]
  /** The ingress class that `sites` are for. They count unless the cluster has a controller for it. Absent: they always count. */
  readonly siteClass?: string
  /** Of a network policy. */
  readonly policy?: Policy
  readonly deployment?: Deployment
  /** Of a tenant: what it may have of the cluster. */
  readonly share?: ShareSettings
  /** The tenant for which a framework (an external scheduler) accepts offers. */
  readonly role?: string
  /** Of a framework with several: all of them. It may use what is reserved for any. */
  readonly roles?: readonly string[]
  /** Of a framework: so long its scheduler may be away. Then all that it runs ends with it. Absent: 0. */
  readonly failoverMs?: number
  /** Of a reservation, which has the id of a node as name: room there that only frameworks of these roles get. */
  readonly reserved?: readonly ReservedPart[]
}

export type ReservedPart = Resources & { readonly role: string }

/** Amounts that are absent: nothing is guaranteed, and nothing is limited. */
export type ShareSettings = {
  /** Absent: 1. */
  readonly weight?: number
  readonly guarantee?: Partial<Resources>
  readonly limit?: Partial<Resources>
}

/** What the pods of a namespace may take together. */
export type Quota = {
  /** `500m`, `1Gi` and `3`, by the name of a resource. */
  readonly hard: Readonly<Record<string, string>>
  /** Only workloads count for which all of these hold, such as `BestEffort`. Empty: all do. */
  readonly scopes: readonly string[]
}

/** What a client asks for. */
export type ObjectSpec = {
  /** As that of a workload, with its namespace. */
  readonly name: string
  readonly labels?: Labels
} & (Service | Volume | Config | Stored)

export type ClusterObject = Meta & {
  readonly spec: ObjectSpec
  /** Of a config: its earlier data, oldest first. Absent: none. */
  readonly versions?: readonly ConfigVersion[]
  /** Of a config that a client has removed: it stays for the workloads that use it, and goes with the last of them. */
  readonly isRemoved?: true
  /** Of a service. Absent: it has neither ports nor an address. */
  readonly assigned?: AssignedService
}
