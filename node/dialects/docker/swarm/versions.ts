/** The lock of Docker's swarm mode: who changes an object names the version that they have read. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, type Failure, invalid } from '../../../diagnostics/errors.ts'

/** In the words of Docker's servers, which clients look for. */
export const versionOf = ({ query: { version = '' } }: ApiRequest, kind: string): number => {
  if (/^\d{1,15}$/.test(version)) return Number(version)
  throw invalid(
    `invalid ${kind} version '${version}': strconv.ParseUint: parsing "${version}": invalid syntax`,
  )
}

/** `what`: such as `the service`. */
export const outOfSequence = (what: string): Failure =>
  conflict({
    message: 'rpc error: code = Unknown desc = update out of sequence',
    why: `another client has changed ${what} since it was read`,
  })
