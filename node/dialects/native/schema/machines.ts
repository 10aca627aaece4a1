/** The native API's types for the cluster autoscaler. */

export type MachinesView = {
  /** Null if cluster autoscaling is off. */
  readonly settings: {
    readonly min: number
    readonly max: number
    /**
     * `command /etc/tutti/machines`, or `webhook https://machines.example.org` without the URL's path, which may
     * contain a secret.
     */
    readonly hook: string
    readonly idleMs: number
    readonly coolDownMs: number
    readonly startMs: number
  } | null
  /** The number of machines that were requested and have not joined yet. */
  readonly comingCount: number
  /** Why more machines are needed. Null if none are. */
  readonly waiting: string | null
  /** The cluster has reached its maximum size. */
  readonly isFull: boolean
  /** The names of idle nodes that could be removed. */
  readonly idle: readonly string[]
  /** Recent scaling requests, newest first. */
  readonly requests: readonly {
    readonly id: string
    readonly action: 'add' | 'remove'
    readonly count: number
    /** The node to remove. */
    readonly node: string | null
    readonly region: string | null
    readonly reason: string
    readonly at: string
    /**
     * `draining`: the node's pods are being evicted. `called`: the hook was called, and the machines have yet to join
     * or leave.
     */
    readonly state: 'draining' | 'called' | 'ended' | 'failed'
    readonly problem: string | null
  }[]
}

/** Omitted fields keep their current values. */
export type MachinesRequest = {
  readonly min?: number
  readonly max?: number
  /** `webhook` and `command` are mutually exclusive. */
  readonly webhook?: string
  readonly command?: string
  readonly idleMs?: number
  readonly coolDownMs?: number
  readonly startMs?: number
}
