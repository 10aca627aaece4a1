/** Reads a request body within a size limit, and decodes it as JSON, YAML or protobuf. */

import { setImmediate } from 'node:timers/promises'
import { memoized } from '../../../../scheduler/index.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { badRequest, tooLarge, unsupportedMediaType } from '../core/errors.ts'
import { apiVersionOf, type KindNames } from '../core/kind.ts'
import { schemaOf } from '../schema/schema.ts'
import { assertWithinLimits, decodeJson, findDuplicates, parseJson } from './json.ts'

/** The same limit as in kube-apiserver. */
const BODY_BYTES_MAX = 3 * 1024 * 1024

/** Reads the body. A retry of the same request gets the same bytes. Throws 413. */
export const readBody = async ({
  headers,
  bytes,
}: Pick<ApiRequest, 'headers' | 'bytes'>): Promise<Buffer> => {
  if (Number(headers['content-length'] ?? 0) > BODY_BYTES_MAX) throw tooLarge(BODY_BYTES_MAX)
  return collect(bytes)
}

/** Memoized by the request's `bytes` function, because each retry may have its own copy of the request. */
const collect = memoized(async (bytes: ApiRequest['bytes']): Promise<Buffer> => {
  const chunks: Uint8Array[] = []
  let count = 0
  for await (const chunk of bytes()) {
    count += chunk.byteLength
    if (count > BODY_BYTES_MAX) throw tooLarge(BODY_BYTES_MAX)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
})

/** Decoding a larger body may take tens of milliseconds. */
const LARGE_BODY_BYTES = 16 * 1024

/**
 * Call this after each pass over a body. For a large body it yields to the event loop, so that heartbeats are not
 * delayed.
 */
export const pauseAfter = async ({ byteLength }: Buffer): Promise<void> => {
  if (byteLength > LARGE_BODY_BYTES) await setImmediate()
}

/** The Content-Type without its parameters, such as `application/json`. */
export const mediaTypeOf = ({ headers }: ApiRequest): string =>
  (headers['content-type'] ?? '').split(';', 1)[0]!.trim().toLowerCase()

/**
 * Tries the JSON parser first, which is a hundred times faster: JSON is valid YAML, and kubectl sends JSON for
 * server-side apply. Throws an Error.
 */
export const parseYamlOrJson = async (bytes: Buffer): Promise<unknown> => {
  let value: unknown
  try {
    value = decodeJson(bytes)
  } catch {
    return (await import('./yaml.ts')).parseYaml(bytes)
  }
  assertWithinLimits(value)
  const [duplicate] = findDuplicates(bytes.toString())
  if (duplicate !== undefined) throw new Error(`yaml: Map keys must be unique: ${duplicate}`)
  return value
}

const PARSE_ERROR = "couldn't get version/kind; json parse error"

/** Parsers by media type. Nearly all clients send JSON, so the other parsers are loaded on first use. */
const PARSERS: Readonly<Record<string, (bytes: Buffer) => unknown>> = {
  'application/json': bytes => {
    try {
      return parseJson(bytes)
    } catch (thrown) {
      throw new Error(`${PARSE_ERROR}: ${(thrown as Error).message}`, { cause: thrown })
    }
  },
  'application/yaml': parseYamlOrJson,
  'application/vnd.kubernetes.protobuf': async bytes =>
    assertWithinLimits(await (await import('./protobuf/protobuf.ts')).parseProtobuf(bytes)),
}

/**
 * Decodes the body as an object of the given kind. An absent `apiVersion` or `kind` is filled in. Throws 400 and 415.
 */
export const decodeObject = async (
  request: ApiRequest,
  bytes: Buffer,
  names: KindNames,
): Promise<JsonMap> => {
  const map = await decodeMap(request, bytes, names)
  const { apiVersion = apiVersionOf(names), kind = names.kind } = map
  if (apiVersion === apiVersionOf(names) && kind === names.kind) return { ...map, apiVersion, kind }
  const [version = '', group = ''] = String(apiVersion).split('/').reverse()
  const isKnown = (await schemaOf({ group, version, kind: String(kind) })) !== null
  const why = isKnown
    ? `converting (${version}.${kind}) to (${names.group.split('.', 1)[0] || 'core'}.${names.kind}): unknown conversion`
    : `no kind "${kind}" is registered for version "${apiVersion}"`
  throw badRequest(`${kind} in version "${version}" cannot be handled as a ${names.kind}: ${why}`)
}

/**
 * Decodes the body without checking `apiVersion` and `kind`. Options such as DeleteOptions exist in every API group
 * with the same fields.
 */
export const decodeMap = async (
  request: ApiRequest,
  bytes: Buffer,
  { kind }: KindNames,
): Promise<JsonMap> => {
  const parse = PARSERS[mediaTypeOf(request) || 'application/json']
  if (parse === undefined) throw unsupportedMediaType(Object.keys(PARSERS))
  const unrecognized = (why: string): Error =>
    badRequest(`the object provided is unrecognized (must be of type ${kind}): ${why} (${summary(bytes)})`)
  let value: unknown
  try {
    value = (await parse(bytes)) ?? {}
  } catch (thrown) {
    throw unrecognized((thrown as Error).message)
  }
  await pauseAfter(bytes)
  if (isMap(value)) return value
  const type = Array.isArray(value) ? 'array' : typeof value
  throw unrecognized(`${PARSE_ERROR}: json: cannot unmarshal ${type} into Go value of type struct`)
}

const SUMMARY_BYTES = 30

const summary = (bytes: Buffer): string => {
  if (bytes.byteLength === 0) return '<empty>'
  const start = bytes.subarray(0, SUMMARY_BYTES).toString(bytes[0] === 0x7b ? 'utf8' : 'hex')
  return bytes.byteLength > SUMMARY_BYTES ? `${start} ...` : start
}
