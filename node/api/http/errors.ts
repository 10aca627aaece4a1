/** Builds error replies in the format of the API that owns the request. */
import { ERRORS, Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Reply } from '../requests/reply.ts'
import type { RequestHead } from '../requests/route.ts'
import type { Router } from './router.ts'

export type ErrorOptions = {
  /** Overrides the default status of the failure's code. */
  readonly status?: number
  /** Headers that HTTP requires, such as `allow` and `www-authenticate`. */
  readonly headers?: Readonly<Record<string, string>>
}

/** Accepts any thrown value. Never throws. */
export type ErrorReplies = (thrown: unknown, request: RequestHead, options?: ErrorOptions) => Reply

export const createErrorReplies =
  ({ dialectOf }: Pick<Router, 'dialectOf'>): ErrorReplies =>
  (thrown, request, { status, headers = {} } = {}) => {
    const failure = asFailure(thrown)
    const reply = dialectOf(request).errorReply(failure, request, status ?? ERRORS[failure.code].status)
    return { ...reply, headers: { ...reply.headers, ...headers } }
  }

/** A placeholder for failures that occur before a request has been parsed. */
export const NO_REQUEST: RequestHead = { method: '', path: '', query: {}, headers: {} }

const asFailure = (thrown: unknown): Failure =>
  thrown instanceof Failure
    ? thrown
    : new Failure('E_INTERNAL', {
        message: 'the node met an unexpected error',
        why: messageOf(thrown),
        try: 'tutti doctor',
      })
