/**
 * JSON Patch (RFC 6902). This is the only file that imports the package rfc6902. Few clients send JSON patches, so it
 * is loaded on first use.
 */
import { applyPatch, type Operation, Pointer } from 'rfc6902'
import { isSame } from '../../../../scheduler/index.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import { BODY_VALUES_MAX, measureJson } from '../../../api/requests/body-limits.ts'
import { DEPTH_MAX } from '../bodies/json.ts'
import { badRequest, StatusFailure } from '../core/errors.ts'

/** The same limit as in kube-apiserver. */
const STEPS_MAX = 10_000
/** The limit on the total size of `copy` operations. Copies of copies would grow exponentially. */
const COPIED_CHARACTERS_MAX = 3 * 1024 * 1024

/** Throws 400 and 413. */
export const parseJsonPatch = (patch: unknown): readonly Operation[] => {
  if (!Array.isArray(patch) || !patch.every(isMap)) {
    const [wrong, type] = Array.isArray(patch) ? [patch.find(step => !isMap(step)), ''] : [patch, '[]']
    throw badRequest(
      `error decoding patch: json: cannot unmarshal ${Array.isArray(wrong) ? 'array' : typeof wrong} into Go value of type ${type}handlers.jsonPatchOp`,
    )
  }
  if (patch.length > STEPS_MAX)
    throw new StatusFailure(
      413,
      `Request entity too large: The allowed maximum operations in a JSON patch is ${STEPS_MAX}, got ${patch.length}`,
    )
  return patch as unknown as readonly Operation[]
}

/** Throws 422 if an operation fails. */
export const applyJsonPatch = (object: JsonMap, steps: readonly Operation[]): JsonMap => {
  const root: unknown = structuredClone(object)
  const valueAt = (path: unknown): unknown => Pointer.fromJSON(String(path)).get(root)
  const copied = { length: 0, values: 0 }
  const isApplied = (step: Operation): boolean => {
    // The library's `test` computes an edit distance, which is quadratic for lists.
    if (step.op === 'test') return isSame(valueAt(step.path), step.value)
    if (step.op === 'copy') {
      const text = JSON.stringify(valueAt(step.from)) ?? ''
      copied.length += text.length
      copied.values += measureJson(text).values
      if (copied.length > COPIED_CHARACTERS_MAX || copied.values > BODY_VALUES_MAX) return false
    }
    return applyPatch(root, [step])[0] === null
  }
  try {
    // `move` operations can nest values deeper than a request body may.
    if (structuredClone(steps).every(isApplied) && measureJson(JSON.stringify(root)).depth <= DEPTH_MAX)
      return root as JsonMap
  } catch {
    // A malformed pointer, or a value that is too deep to copy.
  }
  throw patchFailed()
}

/** Like kube-apiserver's, the error does not name the operation that failed. */
const patchFailed = (): Error =>
  new StatusFailure(422, 'the server rejected our request due to an error in our request', { details: {} })
