/** The native form of an error: code, message, why, what to try, and facts for programs. */

import { json, type Reply } from '../../api/requests/reply.ts'
import type { Failure } from '../../diagnostics/errors.ts'
import type { ErrorBody } from './schema.ts'

export const nativeError = (failure: Failure, status: number): Reply =>
  json(
    {
      apiVersion: 'tutti/v1',
      error: {
        code: failure.code,
        message: failure.message,
        ...(failure.why === undefined ? {} : { why: failure.why }),
        ...(failure.hint === undefined ? {} : { try: failure.hint }),
        facts: failure.facts,
      },
    } satisfies ErrorBody,
    status,
  )
