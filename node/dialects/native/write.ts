/** What the native routes share: how a request becomes a call, and the form of a write's result. */
import { readConsistency } from '../../api/gateway/consistency.ts'
import { type Call, WRITE_TIMEOUT_MS } from '../../api/operations/operation.ts'
import { json, type Reply } from '../../api/requests/reply.ts'
import { type ApiRequest, queryTimeout } from '../../api/requests/request.ts'
import type { WriteResult } from './schema.ts'

/** With the client's `?timeout=` and `?consistency=`. Throws E_INVALID. */
export const callOf = (request: ApiRequest): Call => ({
  caller: request.caller,
  requestId: request.requestId,
  // Made only for an operation that looks at it.
  get signal() {
    return request.signal
  },
  timeoutMs: queryTimeout(request, WRITE_TIMEOUT_MS),
  consistency: readConsistency(request, 'linear'),
})

export const written = ({
  index,
  changed,
  message,
  differences,
  placement,
}: Omit<WriteResult, 'apiVersion'>): Reply =>
  json({
    apiVersion: 'tutti/v1',
    index,
    changed,
    message,
    ...(differences === undefined ? {} : { differences }),
    ...(placement === undefined ? {} : { placement }),
  } satisfies WriteResult)
