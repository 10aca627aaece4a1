/** A known bug, expressed as a string replacement in one source file. */
import type { ProfileName } from '../world/profiles.ts'

export type Mutant = {
  readonly name: string
  /** The path, relative to the repository root. */
  readonly file: string
  readonly find: string
  readonly replace: string
  /** What the bug breaks, with a reference if there is one. */
  readonly why: string
  /** A simulation profile that triggers the bug often. */
  readonly profile: ProfileName
  /** If set, only failures of this checker count. Use it when other checkers usually fail first. */
  readonly only?: string
}
