/**
 * Decodes a request body or a patch result into an object that matches its schema, and applies the `fieldValidation`
 * mode.
 */

import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { decodeObject, mediaTypeOf, readBody } from '../bodies/body.ts'
import { findDuplicates } from '../bodies/json.ts'
import { badRequest, invalid } from '../core/errors.ts'
import type { KindNames } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { schemaOf } from '../schema/schema.ts'
import { decodeTyped, FIELDS_NAMED_MAX, TypeMismatch } from '../validation/decode.ts'
import { checkPodSize } from '../validation/pod-size.ts'
import type { WriteOptions } from './options.ts'

export type ReadDocument = {
  readonly object: KubernetesObject
  /** The warnings to return to the client. */
  readonly warnings: readonly string[]
}

type Validation = WriteOptions['fieldValidation']

/** Throws 400, 413 and 415. */
export const readDocument = async (
  request: ApiRequest,
  names: KindNames,
  validation: Validation,
): Promise<ReadDocument> => {
  const bytes = await readBody(request)
  const document = await decodeObject(request, bytes, names)
  checkPodSize(document)
  const isJson = ['', 'application/json'].includes(mediaTypeOf(request))
  const duplicates = validation === 'Ignore' || !isJson ? [] : findDuplicates(bytes.toString())
  return decode(document, names, { validation, duplicates }, why =>
    badRequest(`${names.kind} in version "${names.version}" cannot be handled as a ${names.kind}: ${why}`),
  )
}

/** Checks the result of a patch against the schema. Throws 422. */
export const checkPatched = (
  document: JsonMap,
  names: KindNames,
  validation: Validation,
): Promise<ReadDocument> =>
  decode(document, names, { validation, duplicates: [] }, why =>
    invalid({ ...names, group: '', kind: '' }, '', [
      { reason: 'FieldValueInvalid', field: 'patch', message: `Invalid value: ${why}` },
    ]),
  )

type CheckOptions = {
  readonly validation: Validation
  readonly duplicates: readonly string[]
}

/** Drops the status first: it is server output, and may have fields that the schema lacks. */
const decode = async (
  { status, ...document }: JsonMap,
  names: KindNames,
  { validation, duplicates }: CheckOptions,
  toError: (why: string) => Error,
): Promise<ReadDocument> => {
  const schema = await schemaOf(names)
  if (schema === null) return { object: objectOf(document), warnings: [] }
  try {
    const { document: fit, unknown } = decodeTyped(document, schema)
    const problems = [
      ...duplicates.map(path => `duplicate field "${path}"`),
      ...unknown.map(path => `unknown field "${path}"`),
    ].slice(0, FIELDS_NAMED_MAX)
    if (validation === 'Strict' && problems.length > 0)
      throw toError(`strict decoding error: ${problems.join(', ')}`)
    return { object: objectOf(fit), warnings: validation === 'Warn' ? problems : [] }
  } catch (thrown) {
    throw thrown instanceof TypeMismatch ? toError(thrown.message) : thrown
  }
}

const objectOf = (document: JsonMap): KubernetesObject => {
  const metadata = (document.metadata ?? {}) as KubernetesObject['metadata']
  return { ...document, metadata: { ...metadata, name: metadata.name ?? '' } } as KubernetesObject
}
