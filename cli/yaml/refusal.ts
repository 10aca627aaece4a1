/** Combines all validation errors of a file into one Failure. */
import { Failure } from '../../node/diagnostics/errors.ts'

const ERRORS_MAX = 20

/** `errors` has one line per error, with its source position. */
export const refused = (file: string, errors: readonly string[]): Failure => {
  const shown = errors.slice(0, ERRORS_MAX)
  const more = errors.length - shown.length
  return new Failure('E_INVALID', {
    message: [
      `${file} was refused; nothing was changed`,
      ...shown,
      ...(more > 0 ? [`and ${more} more`] : []),
    ].join('\n'),
  })
}
