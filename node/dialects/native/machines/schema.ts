/**
 * The native API's shape for machines that the cluster asks for.
 *
 *   GET    /tutti/v1/machines    MachinesView
 *   POST   /tutti/v1/machines    MachinesRequest → WriteResult
 *   DELETE /tutti/v1/machines    it asks for none → WriteResult
 */

export type MachinesView = {
  /** Null: it asks for none. */
  readonly settings: {
    readonly min: number
    readonly max: number
    /** `webhook https://machines.example.org`, without the path, which may hold a secret; `command /etc/tutti/machines` */
    readonly hook: string
    readonly idleMs: number
    readonly coolDownMs: number
    readonly startMs: number
  } | null
  /** Machines that were asked for and have not joined. */
  readonly comingCount: number
  /** Why more are needed; null: they are not. */
  readonly waiting: string | null
  /** There may be no more. */
  readonly isFull: boolean
  /** Names of nodes that could go. */
  readonly idle: readonly string[]
  /** The newest first. */
  readonly requests: readonly {
    readonly id: string
    readonly action: 'add' | 'remove'
    readonly count: number
    /** The one to remove. */
    readonly node: string | null
    readonly region: string | null
    readonly reason: string
    readonly at: string
    /** `draining`: its pods move away. `called`: machines are to come or go. */
    readonly state: 'draining' | 'called' | 'ended' | 'failed'
    readonly problem: string | null
  }[]
}

/** What is absent stays as it is. */
export type MachinesRequest = {
  readonly min?: number
  readonly max?: number
  /** One of the two. */
  readonly webhook?: string
  readonly command?: string
  readonly idleMs?: number
  readonly coolDownMs?: number
  readonly startMs?: number
}
