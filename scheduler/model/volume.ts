/** Persistent volumes: storage that outlives the pods that use it. */
import type { NodeId } from './node.ts'

export type Volume = {
  readonly type: 'volume'
  /**
   * The node that holds the data, and on which the volume's pods must therefore run. Null if the volume is not bound
   * yet, or is shared.
   */
  readonly node: NodeId | null
  /**
   * During a migration: the node that is copying the data from `node`. No pod may use the volume until the copy is
   * complete.
   */
  readonly movingTo?: NodeId
  readonly bytes?: number
  /** The volume driver. Defaults to the node's local disk. */
  readonly driver?: string
  readonly options?: Readonly<Record<string, string>>
  /** If set, pods on several nodes may write to the volume concurrently. */
  readonly shared?: true
}
