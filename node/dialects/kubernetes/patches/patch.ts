/** Patches in the forms that clients send. Each is applied to the object that clients read. */

import { isMap, type Json, type JsonMap } from '../../../api/manifests/json.ts'
import { findExcess, measureJson } from '../../../api/requests/body-limits.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { applied } from '../apply/apply.ts'
import { duplicateIn } from '../apply/fields.ts'
import { bytesOf, mediaTypeOf, parseYamlOrJson, pauseAfter } from '../bodies/body.ts'
import { DEPTH_MAX, decodeJson, parseJson } from '../bodies/json.ts'
import { badRequest, StatusFailure, unsupportedMediaType } from '../core/errors.ts'
import { apiVersionOf, type Kind } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { type Schema, schemaOf } from '../schema/schema.ts'
import { TypeMismatch, typed } from '../validation/decode.ts'
import { checkPodSize } from '../validation/pod-size.ts'
import { strategicMerge } from './strategic-merge.ts'

/** Null removes a field, maps are merged, and all else is replaced. */
const mergePatch = (object: Json | undefined, patch: Json): Json => {
  if (!isMap(patch)) return patch
  const merged = new Map<string, Json>(isMap(object) ? Object.entries(object) : [])
  for (const [name, value] of Object.entries(patch))
    if (value === null) merged.delete(name)
    else merged.set(name, mergePatch(merged.get(name), value))
  return Object.fromEntries(merged) as JsonMap
}

/** Makes the object that the client wants from the one that it knows. Null: there is none. Throws 400, 409 and 422. */
export type Patch = (object: KubernetesObject | null) => JsonMap

type Context = {
  readonly kind: Kind
  readonly schema: Schema | null
  readonly options: { readonly manager: string; readonly force: boolean | null }
  /** For `managedFields`. */
  readonly time: string
}

type Form = (bytes: Buffer, context: Context) => Patch | Promise<Patch>

/** Server-side apply, which also creates objects. */
const APPLY = 'application/apply-patch+yaml'

export const isApply = (request: ApiRequest): boolean => mediaTypeOf(request) === APPLY

const FORMS: Readonly<Record<string, Form>> = {
  'application/json-patch+json': async bytes => {
    const { applyJsonPatch, jsonPatchOf } = await import('./json-patch.ts')
    const steps = jsonPatchOf(parsed(bytes, { parse: decodeJson }))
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
    if (schema === null) throw badRequest(`${kind.kind} has no schema, so it can't be applied by the server`)
    const wanted = appliedObject(await yamlIn(bytes), kind, schema)
    const writer = { name: manager, time }
    return present => applied({ present, wanted, schema, writer, force: force === true })
  },
}

/** Throws 400, 413 and 415. */
export const patchOf = async (
  request: ApiRequest,
  { kind, ...context }: Omit<Context, 'schema'>,
): Promise<Patch> => {
  const form = FORMS[mediaTypeOf(request)]
  if (form === undefined) throw unsupportedMediaType(Object.keys(FORMS))
  const bytes = await bytesOf(request)
  const patch = await form(bytes, { ...context, kind, schema: await schemaOf(kind) })
  await pauseAfter(bytes)
  return object => checkGrowth(object, patch(object))
}

/** A series of patches must not build what one body may not hold. An object that is over a limit already may still shrink. Throws 400. */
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

/** `prefix`: of the error, which the original server leaves out for a strategic merge. */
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

const yamlIn = async (bytes: Buffer): Promise<JsonMap> => {
  try {
    const value = await parseYamlOrJson(bytes)
    if (isMap(value)) return value
  } catch (thrown) {
    throw badRequest(`error decoding YAML: ${(thrown as Error).message}`)
  }
  throw badRequest('error decoding YAML: it is no object')
}

/** What a client applies has no unknown fields: it would own them. */
const appliedObject = (map: JsonMap, kind: Kind, schema: Schema): KubernetesObject => {
  const { apiVersion = '', kind: name = '' } = map
  const type = `${String(apiVersion).includes('/') ? '' : '/'}${apiVersion}, Kind=${name}`
  if (apiVersion !== apiVersionOf(kind) || name !== kind.kind)
    throw badRequest(`invalid object type: ${type}`)
  const metadata = isMap(map.metadata) ? map.metadata : {}
  const refused = (why: string): Error =>
    // Without a reason, as the original server has none either: clients print only the message.
    new StatusFailure(
      400,
      `failed to create typed patch object (${metadata.namespace ?? ''}/${metadata.name ?? ''}; ${type}): ${why}`,
      { reason: '' },
    )
  try {
    const { document, unknown } = typed({ ...map, apiVersion, kind: name, metadata }, schema)
    if (unknown.length > 0)
      throw refused(unknown.map(path => `.${path}: field not declared in schema`).join(', '))
    const duplicate = duplicateIn(document, schema)
    if (duplicate === null) return document as KubernetesObject
    throw refused(duplicate)
  } catch (thrown) {
    throw thrown instanceof TypeMismatch ? refused(thrown.message) : thrown
  }
}
