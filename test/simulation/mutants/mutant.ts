/** A known bug, as a change of the nodes' code. */
import type { ProfileName } from '../world/profiles.ts'

export type Mutant = {
  readonly name: string
  /** From the root of the project. */
  readonly file: string
  readonly find: string
  readonly replace: string
  /** What breaks, and the source. */
  readonly why: string
  /** A profile in which the bug shows often. */
  readonly profile: ProfileName
  /** Only failures of this checker count. For checkers that others mostly precede. */
  readonly only?: string
}
