/** The error that an operator sees for a corrupt data file, with the command that repairs the node. */
import { type ErrorText, Failure } from '../diagnostics/errors.ts'

export const DAMAGE_WHY = 'a node that has lost acknowledged entries must not vote again'

/** `message` is a sentence that names the file and the position of the corruption. */
export const damageText = (message: string, why = DAMAGE_WHY): ErrorText => ({
  message,
  why,
  try: 'tutti repair, which fetches the state again from the other nodes',
})

/** Creates an E_DISK_DAMAGED failure, which means that this node cannot start from its disk. */
export const damageFailure = (message: string, why?: string, cause?: unknown): Failure =>
  new Failure('E_DISK_DAMAGED', damageText(message, why), cause === undefined ? {} : { cause })
