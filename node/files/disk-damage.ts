/** What the operator reads about a damaged file, and how the node recovers from it. */
import { type ErrorText, Failure } from '../diagnostics/errors.ts'

export const DAMAGE_WHY = 'a node that has lost entries it confirmed must not vote again'

/** `what` is a sentence that names the file and the place in it. */
export const damageText = (what: string, why = DAMAGE_WHY): ErrorText => ({
  message: what,
  why,
  try: 'tutti repair, which fetches the state again from the other nodes',
})

/** E_DISK_DAMAGED: this node cannot start from its disk. */
export const damageFailure = (what: string, why?: string, cause?: unknown): Failure =>
  new Failure('E_DISK_DAMAGED', damageText(what, why), cause === undefined ? {} : { cause })
