/**
 * The native API's shape for shares of the cluster.
 *
 *   GET    /tutti/v1/shares            ShareView
 *   POST   /tutti/v1/shares            ShareRequest → WriteResult
 *   DELETE /tutti/v1/shares/:tenant    its settings → WriteResult
 */
import type { Resources } from '../../../../scheduler/index.ts'

export type ShareView = {
  /** A namespace or a role of Mesos. `default`: all namespaces without settings. */
  readonly tenant: string
  /** 0 to 1, of the resource that it uses most. */
  readonly share: number
  /** What it may have while all want more than there is. */
  readonly fairShare: number
  /** What decides that, as a sentence without a full stop. */
  readonly reason: string
  /** By its pods. */
  readonly used: Resources
  readonly weight: number
  /** Null: nothing. */
  readonly guarantee: Partial<Resources> | null
  /** Null: none. */
  readonly limit: Partial<Resources> | null
}

/** What is absent stays as it is. */
export type ShareRequest = {
  readonly tenant: string
  readonly weight?: number
  /** Empty: none. */
  readonly guarantee?: Partial<Resources>
  readonly limit?: Partial<Resources>
  /** Also more than the nodes have. */
  readonly force?: boolean
}
