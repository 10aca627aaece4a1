/** An ordered rollout of several workloads: each step starts when the previous one is complete. */

export type DeploymentAction = {
  /** With its namespace. */
  readonly workload: string
  readonly action: 'start' | 'stop' | 'scale' | 'restart'
}

export type Deployment = {
  /** All changes are in the log already. The pods of a later step are replaced when those before are over. */
  readonly steps: readonly (readonly DeploymentAction[])[]
  /** The number of the present step. */
  readonly step: number
  /** A client has ended it, and what has happened stays. */
  readonly isCancelled?: true
}
