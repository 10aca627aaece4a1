/** Errors in Kubernetes' format: a `Status` object, whose message clients print. */

import { type JsonMap, omitUnset } from '../../../api/manifests/json.ts'
import { InvalidDocument } from '../../../api/manifests/shared-workload.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import { type ErrorCode, Failure } from '../../../diagnostics/errors.ts'
import { type FieldProblem, type KindNames, resourceName } from './kind.ts'

type StatusFields = {
  readonly code: number
  /** The machine-readable reason, such as `NotFound`, which clients compare. */
  readonly reason: string
  readonly message: string
  readonly details?: JsonMap
  readonly metadata?: JsonMap
}

/** A failure that carries its own `Status`. `code` is the HTTP status code. */
export class StatusFailure extends Failure {
  readonly status: StatusFields

  constructor(
    code: keyof typeof CODES,
    message: string,
    more: Partial<Pick<StatusFields, 'reason' | 'details' | 'metadata'>> = {},
  ) {
    super(CODES[code], message)
    this.status = { code, reason: REASONS[code]!, message, ...more }
  }
}

const CODES = {
  400: 'E_INVALID',
  403: 'E_FORBIDDEN',
  404: 'E_NOT_FOUND',
  405: 'E_INVALID',
  406: 'E_INVALID',
  409: 'E_CONFLICT',
  410: 'E_NOT_FOUND',
  413: 'E_TOO_LARGE',
  415: 'E_INVALID',
  422: 'E_INVALID',
  429: 'E_BUSY',
  504: 'E_TIMEOUT',
} as const satisfies Readonly<Record<number, ErrorCode>>

export const statusOf = ({ code, reason, message, details, metadata = {} }: StatusFields): JsonMap => ({
  kind: 'Status',
  apiVersion: 'v1',
  metadata,
  status: 'Failure',
  message,
  reason,
  ...(details === undefined ? {} : { details }),
  code,
})

export const kubernetesError = (failure: Failure, status: number): Reply => {
  if (failure instanceof StatusFailure) return json(statusOf(failure.status), failure.status.code)
  const unknown = failure.facts.path === undefined ? undefined : UNKNOWN_PATHS[status]
  if (unknown !== undefined)
    return json(statusOf({ code: status, reason: REASONS[status]!, message: unknown, details: {} }), status)
  const { message, why, hint } = failure
  const text = `${message}${why === undefined ? '' : `: ${why}`}${hint === undefined ? '' : `; try: ${hint}`}`
  return json(statusOf({ code: status, reason: REASONS[status] ?? 'InternalError', message: text }), status)
}

/** kube-apiserver's messages for an unknown path, and for an unsupported method. */
const UNKNOWN_PATHS: Readonly<Record<number, string>> = {
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
}

const REASONS: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  406: 'NotAcceptable',
  408: 'Timeout',
  409: 'Conflict',
  410: 'Expired',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
  422: 'Invalid',
  429: 'TooManyRequests',
  503: 'ServiceUnavailable',
  504: 'Timeout',
}

const detailsOf = ({ group, plural }: Pick<KindNames, 'group' | 'plural'>, name: string): JsonMap =>
  omitUnset({ name, group, kind: plural }) as JsonMap

export const notFound = (kind: KindNames, name: string): Failure =>
  new StatusFailure(404, `${resourceName(kind)} "${name}" not found`, { details: detailsOf(kind, name) })

/** The 405 for a verb that the kind does not support. */
export const notAllowed = (kind: KindNames): Failure =>
  new StatusFailure(405, UNKNOWN_PATHS[405]!, { details: detailsOf(kind, '') })

export const alreadyExists = (kind: KindNames, name: string): Failure =>
  new StatusFailure(409, `${resourceName(kind)} "${name}" already exists`, {
    reason: 'AlreadyExists',
    details: detailsOf(kind, name),
  })

/** `why` is a sentence without a final period. */
export const conflict = (kind: KindNames, name: string, why: string): Failure =>
  new StatusFailure(409, `Operation cannot be fulfilled on ${resourceName(kind)} "${name}": ${why}`, {
    details: detailsOf(kind, name),
  })

/** The 409 of optimistic concurrency control: another client wrote the object first. */
export const modified = (kind: KindNames, name: string): Failure =>
  conflict(
    kind,
    name,
    'the object has been modified; please apply your changes to the latest version and try again',
  )

export const badRequest = (message: string): Failure => new StatusFailure(400, message)

export const tooLarge = (bytesMax: number): Failure =>
  new StatusFailure(413, `Request entity too large: limit is ${bytesMax}`)

export const unsupportedMediaType = (accepted: readonly string[]): Failure =>
  new StatusFailure(
    415,
    `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`,
  )

/** `why` is a sentence without a final period. */
export const forbidden = (kind: KindNames, name: string, why: string): Failure =>
  new StatusFailure(403, `${resourceName(kind)}${name === '' ? '' : ` "${name}"`} is forbidden: ${why}`, {
    details: detailsOf(kind, name),
  })

export const invalid = (
  { group, kind }: KindNames,
  name: string,
  problems: readonly FieldProblem[],
): Failure => {
  const lines = problems.map(({ field, message }) => `${field}: ${message}`)
  const text = lines.length === 1 ? lines[0] : `[${lines.join(', ')}]`
  const causes = problems.map(({ reason, field, message }) => ({ reason, message, field }))
  return new StatusFailure(422, `${kind}${group === '' ? '' : `.${group}`} "${name}" is invalid: ${text}`, {
    details: { ...detailsOf({ group, plural: kind }, name), causes },
  })
}

/**
 * Creates a `catch` handler that converts Tutti's validation errors to 422, and violations of a namespace's limits to
 * 403. It rethrows other errors unchanged.
 */
export const asStatus =
  (kind: KindNames, name: string) =>
  (thrown: unknown): never => {
    if (thrown instanceof InvalidDocument)
      throw invalid(
        kind,
        name,
        thrown.problems.map(({ path, message }) => ({
          reason: 'FieldValueInvalid',
          field: path,
          message: `Invalid value: ${message}`,
        })),
      )
    const isLimit =
      thrown instanceof Failure && !(thrown instanceof StatusFailure) && thrown.facts.limit !== undefined
    throw isLimit ? forbidden(kind, name, thrown.message) : thrown
  }
