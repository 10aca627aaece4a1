/**
 * Parses PATCH bodies: JSON Patch, JSON merge patch, strategic merge patch and server-side apply. A patch is applied to
 * the object as clients read it.
 */

import { isMap, type Json, type JsonMap, setField } from '../../../api/manifests/json.ts'
import { findExcess, measureJson } from '../../../api/requests/body-limits.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { serverSideApply } from '../apply/apply.ts'
import { findDuplicate } from '../apply/fields.ts'
import { mediaTypeOf, parseYamlOrJson, pauseAfter, readBody } from '../bodies/body.ts'
import { DEPTH_MAX, decodeJson, parseJson } from '../bodies/json.ts'
import { badRequest, StatusFailure, unsupportedMediaType } from '../core/errors.ts'
import { apiVersionOf, type Kind } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { type Schema, schemaOf } from '../schema/schema.ts'
import { decodeTyped, TypeMismatch } from '../validation/decode.ts'
import { checkPodSize } from '../validation/pod-size.ts'
import { strategicMerge } from './strategic-merge.ts'

/** JSON merge patch (RFC 7386): null removes a field, maps are merged, and any other value is replaced. */
const mergePatch = (object: Json | undefined, patch: Json): Json => {
  if (!isMap(patch)) return patch
  const merged: Record<string, Json> = isMap(object) ? { ...object } : {}
  for (const [name, value] of Object.entries(patch))
    if (value === null) delete merged[name]
    else setField(merged, name, mergePatch(Object.hasOwn(merged, name) ? merged[name] : undefined, value))
  return merged
}

/** Computes the desired object from the current one, which is null if it does not exist. Throws 400, 409 and 422. */
export type Patch = (object: KubernetesObject | null) => JsonMap

type Context = {
  readonly kind: Kind
  readonly schema: Schema | null
  readonly options: { readonly manager: string; readonly force: boolean | null }
  /** The timestamp for `managedFields`. */
  readonly time: string
}

type PatchParser = (bytes: Buffer, context: Context) => Patch | Promise<Patch>

/** The media type of server-side apply, the only patch that can also create an object. */
const APPLY = 'application/apply-patch+yaml'

export const isApply = (request: ApiRequest): boolean => mediaTypeOf(request) === APPLY

const PARSERS: Readonly<Record<string, PatchParser>> = {
  'application/json-patch+json': async bytes => {
    const { applyJsonPatch, parseJsonPatch } = await import('./json-patch.ts')
    const steps = parseJsonPatch(parsed(bytes, { parse: decodeJson }))
    return object => applyJsonPatch(object!, steps)
  },
  'application/merge-patch+json': bytes => {
    const map = mapOf(parsed(bytes))
    return object => mergePatch(object!, map) as JsonMap
  },
  'application/strategic-merge-patch+json': (bytes, { schema }) => {
    const map = mapOf(parsed(bytes, { prefix: '' }))
    return object => strategicMerge(object!, map, schema)
  },
  [APPLY]: async (bytes, { kind, schema, options: { manager, force }, time }) => {
    if (schema === null)
      throw badRequest(`${kind.kind} has no schema, so it does not support server-side apply`)
    const config = appliedObject(await decodeYaml(bytes), kind, schema)
    const writer = { name: manager, time }
    return current => serverSideApply({ current, config, schema, writer, force: force === true })
  },
}

/** Throws 400, 413 and 415. */
export const readPatch = async (
  request: ApiRequest,
  { kind, ...context }: Omit<Context, 'schema'>,
): Promise<Patch> => {
  const parser = PARSERS[mediaTypeOf(request)]
  if (parser === undefined) throw unsupportedMediaType(Object.keys(PARSERS))
  const bytes = await readBody(request)
  const patch = await parser(bytes, { ...context, kind, schema: await schemaOf(kind) })
  await pauseAfter(bytes)
  return object => checkGrowth(object, patch(object))
}

/**
 * Keeps a series of patches from building an object that exceeds the limits of a request body. An object that is
 * already over a limit may still shrink. Throws 400.
 */
const checkGrowth = (before: KubernetesObject | null, after: JsonMap): JsonMap => {
  checkPodSize(after, before as JsonMap | null)
  const excess = findExcess(after, DEPTH_MAX)
  if (excess === null) return after
  const [old, patched] = [measure(before), measure(after)]
  if (patched.values <= old.values && patched.depth <= old.depth && findExcess(before, DEPTH_MAX) !== null)
    return after
  throw badRequest(`the patched object is too large: ${excess}`)
}

const measure = (object: unknown): ReturnType<typeof measureJson> => measureJson(JSON.stringify(object))

/** `prefix` starts the error message. kube-apiserver omits it for a strategic merge patch. */
const parsed = (bytes: Buffer, { prefix = 'error decoding patch: ', parse = parseJson } = {}): unknown => {
  try {
    return parse(bytes)
  } catch (thrown) {
    throw badRequest(`${prefix}${(thrown as Error).message}`)
  }
}

const mapOf = (patch: unknown): JsonMap => {
  if (isMap(patch)) return patch
  const type = Array.isArray(patch) ? 'array' : typeof patch
  throw badRequest(
    `error decoding patch: json: cannot unmarshal ${type} into Go value of type map[string]interface {}`,
  )
}

const decodeYaml = async (bytes: Buffer): Promise<JsonMap> => {
  try {
    const value = await parseYamlOrJson(bytes)
    if (isMap(value)) return value
  } catch (thrown) {
    throw badRequest(`error decoding YAML: ${(thrown as Error).message}`)
  }
  throw badRequest('error decoding YAML: the document is not an object')
}

/** Decodes an applied configuration. Unknown fields are rejected, because the manager would own them. */
const appliedObject = (map: JsonMap, kind: Kind, schema: Schema): KubernetesObject => {
  const { apiVersion = '', kind: name = '' } = map
  const type = `${String(apiVersion).includes('/') ? '' : '/'}${apiVersion}, Kind=${name}`
  if (apiVersion !== apiVersionOf(kind) || name !== kind.kind)
    throw badRequest(`invalid object type: ${type}`)
  const metadata = isMap(map.metadata) ? map.metadata : {}
  const reject = (why: string): Error =>
    // The reason is empty, as in kube-apiserver, so clients print only the message.
    new StatusFailure(
      400,
      `failed to create typed patch object (${metadata.namespace ?? ''}/${metadata.name ?? ''}; ${type}): ${why}`,
      { reason: '' },
    )
  try {
    const { document, unknown } = decodeTyped({ ...map, apiVersion, kind: name, metadata }, schema)
    if (unknown.length > 0)
      throw reject(unknown.map(path => `.${path}: field not declared in schema`).join(', '))
    const duplicate = findDuplicate(document, schema)
    if (duplicate === null) return document as KubernetesObject
    throw reject(duplicate)
  } catch (thrown) {
    throw thrown instanceof TypeMismatch ? reject(thrown.message) : thrown
  }
}
