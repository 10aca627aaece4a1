/** An ordered rollout of several workloads: each step starts when the previous one is complete. */

export type DeploymentAction = {
  /** The workload's name, including its namespace. */
  readonly workload: string
  readonly action: 'start' | 'stop' | 'scale' | 'restart'
}

export type Deployment = {
  /**
   * The actions of each step. All spec changes are already in the log, but a step's pods are replaced only after the
   * earlier steps complete.
   */
  readonly steps: readonly (readonly DeploymentAction[])[]
  /** The index of the current step. */
  readonly step: number
  /** Set if a client has cancelled the deployment. Changes that were already made are not rolled back. */
  readonly isCancelled?: true
}
