/** The faults that can be injected into a node. Every fault ends automatically after its duration. */

export type Fault =
  /** The daemon is killed, and restarts after the duration. Containers keep running. */
  | { readonly type: 'kill' }
  /** The daemon is suspended with SIGSTOP, as if it hung. Its machine still responds. */
  | { readonly type: 'pause' }
  /** A network partition: messages to and from the nodes in `from` are dropped. Null means all nodes. */
  | { readonly type: 'cut-off'; readonly from: readonly string[] | null }
  /** Messages to and from other nodes are delayed. */
  | { readonly type: 'slow'; readonly delayMs: number }
  /** The node behaves as if its disk had no space left for pods. */
  | { readonly type: 'disk-full' }
  | { readonly type: 'clock'; readonly shiftMs: number }

/** Injects faults into this node. */
export type Chaos = {
  /** Starts the fault now and ends it after `forMs`. It replaces an active fault of the same type. */
  inflict(fault: Fault, forMs: number): void
}
