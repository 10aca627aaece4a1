/** What checkers can see of the simulated cluster. */
import type { Features } from '../world/features.ts'
import type { Machine } from '../world/machine.ts'

export type View = {
  readonly machines: readonly Machine[]
  /** True once all faults are over and the cluster has converged. */
  readonly isCalm: boolean
  readonly network: { readonly isFlawless: boolean }
  readonly features: Features
  leader(): Machine | null
}
