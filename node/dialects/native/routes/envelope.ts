/**
 * What all native routes share: the conversion of a request to an operation call, and the response envelopes for lists,
 * writes and errors.
 */

import { readConsistency } from '../../../api/gateway/consistency.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { type Call, WRITE_TIMEOUT_MS } from '../../../api/operations/operation.ts'
import type { ViewInput } from '../../../api/operations/view-input.ts'
import { withSignalOf } from '../../../api/requests/lazy-signal.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import { type ApiRequest, queryTimeout } from '../../../api/requests/request.ts'
import type { Failure } from '../../../diagnostics/errors.ts'
import type { ErrorBody, List, WriteResult } from '../schema/api.ts'

/** Builds the call context for an operation, with the client's `?timeout=` and `?consistency=`. Throws E_INVALID. */
export const callOf = (request: ApiRequest): Call =>
  withSignalOf(request, {
    caller: request.caller,
    requestId: request.requestId,
    timeoutMs: queryTimeout(request, WRITE_TIMEOUT_MS),
    consistency: readConsistency(request, 'linear'),
  })

/** The response to a write. Picks the fields of `WriteResult`, because callers pass an operation's whole result. */
export const written = (result: Omit<WriteResult, 'apiVersion'>): Reply<WriteResult> => {
  const { index, changed, message, differences, placement } = result
  const dryRun = omitUndefined({ differences, placement })
  return json({ apiVersion: 'tutti/v1', index, changed, message, ...dryRun } satisfies WriteResult)
}

/** The envelope of every list. `meta` says which node responds, and how fresh its state is. */
export const listOf = <Item>({ self, state, status }: ViewInput, items: readonly Item[]): List<Item> => {
  const ageMs = status.ageMs === null ? null : Math.round(status.ageMs)
  const meta = { node: self.name, index: state.index, term: status.term, ageMs }
  return { apiVersion: 'tutti/v1', items, meta }
}

/** The error response: a code, a message, the cause, a hint what to try, and machine-readable facts. */
export const nativeError = ({ code, message, why, hint, facts }: Failure, status: number): Reply => {
  const error = { code, message, ...omitUndefined({ why, try: hint }), facts }
  return json({ apiVersion: 'tutti/v1', error } satisfies ErrorBody, status)
}
