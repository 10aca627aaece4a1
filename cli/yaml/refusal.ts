/** One error for all that is wrong with a file. */
import { Failure } from '../../node/diagnostics/errors.ts'

const COMPLAINTS_MAX = 20

/** `complaints`: a line for each, with its place. */
export const refused = (file: string, complaints: readonly string[]): Failure => {
  const shown = complaints.slice(0, COMPLAINTS_MAX)
  const more = complaints.length - shown.length
  return new Failure('E_INVALID', {
    message: [
      `${file} was refused; nothing was changed`,
      ...shown,
      ...(more > 0 ? [`and ${more} more`] : []),
    ].join('\n'),
  })
}
