/** Makes error replies in the form of the API that owns the request. */
import { ERRORS, Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Reply } from '../requests/reply.ts'
import type { RequestHead } from '../requests/route.ts'
import type { Router } from './router.ts'

export type ErrorOptions = {
  /** In place of the one that fits the failure's code. */
  readonly status?: number
  /** Those that HTTP requires: `allow`, `www-authenticate`. */
  readonly headers?: Readonly<Record<string, string>>
}

/** Takes anything that was thrown. Never throws. */
export type ErrorReplies = (thrown: unknown, request: RequestHead, options?: ErrorOptions) => Reply

export const createErrorReplies =
  ({ dialectOf }: Pick<Router, 'dialectOf'>): ErrorReplies =>
  (thrown, request, { status, headers = {} } = {}) => {
    const failure = asFailure(thrown)
    const reply = dialectOf(request).errorReply(failure, request, status ?? ERRORS[failure.code].status)
    return { ...reply, headers: { ...reply.headers, ...headers } }
  }

/** For failures before there is a request. */
export const NO_REQUEST: RequestHead = { method: '', path: '', query: {}, headers: {} }

const asFailure = (thrown: unknown): Failure =>
  thrown instanceof Failure
    ? thrown
    : new Failure('E_INTERNAL', {
        message: 'the node met an unexpected error',
        why: messageOf(thrown),
        try: 'tutti doctor',
      })
