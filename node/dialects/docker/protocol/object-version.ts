/** Optimistic locking in swarm mode: a client that updates an object sends the version that it read. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, type Failure, invalid } from '../../../diagnostics/errors.ts'

/** Parses the `version` parameter. The error uses Docker's wording, which clients match. */
export const readVersion = ({ query: { version = '' } }: ApiRequest, kind: string): number => {
  if (/^\d{1,15}$/.test(version)) return Number(version)
  throw invalid(
    `invalid ${kind} version '${version}': strconv.ParseUint: parsing "${version}": invalid syntax`,
  )
}

/** `what` names the object, such as `the service`. */
export const outOfSequence = (what: string): Failure =>
  conflict({
    message: 'rpc error: code = Unknown desc = update out of sequence',
    why: `another client has changed ${what} since it was read`,
  })
