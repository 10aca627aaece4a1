/** The native API's types for fair sharing of the cluster between tenants. */
import type { Resources } from '../../../../scheduler/index.ts'

export type ShareView = {
  /** A namespace or a Mesos role. `default` stands for all namespaces without settings. */
  readonly tenant: string
  /** The dominant share, from 0 to 1: the tenant's fraction of the resource that it uses most. */
  readonly share: number
  /** The share that the tenant is entitled to when demand exceeds capacity. */
  readonly fairShare: number
  /** What determines `fairShare`, as a phrase without a full stop. */
  readonly reason: string
  /** The resources that the tenant's pods use. */
  readonly used: Resources
  readonly weight: number
  /** Null if the tenant has no guarantee. */
  readonly guarantee: Partial<Resources> | null
  /** Null if the tenant has no limit. */
  readonly limit: Partial<Resources> | null
}

/** Omitted fields keep their current values. */
export type ShareRequest = {
  readonly tenant: string
  readonly weight?: number
  /** An empty object clears the guarantee or limit. */
  readonly guarantee?: Partial<Resources>
  readonly limit?: Partial<Resources>
  /** Allows guarantees that exceed the cluster's capacity. */
  readonly force?: boolean
}
