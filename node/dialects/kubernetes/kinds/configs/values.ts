/** Decodes and validates the values of ConfigMaps and Secrets, with kube-apiserver's messages. */
import { isUtf8 } from 'node:buffer'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { badRequest } from '../../core/errors.ts'
import type { FieldProblem } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { forbiddenField, invalidValue, tooLong } from '../../validation/problems.ts'

export type StringMap = Readonly<Record<string, string>>

/** The limit on the total size of an object's values. */
const BYTES_MAX = 1024 * 1024
const KEY_LENGTH_MAX = 253
const KEY = /^[-._a-zA-Z0-9]+$/
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/

/** Returns a string map of the document, such as `data`, or an empty map if the field is absent. */
export const stringsOf = (document: KubernetesObject | JsonMap, field: string): StringMap =>
  ((document as JsonMap)[field] ?? {}) as StringMap

export const mapStrings = <Value>(
  texts: Readonly<Record<string, Value>>,
  textOf: (text: Value, key: string) => string,
): Record<string, string> =>
  Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, textOf(text, key)]))

/** Decodes base64 values, and ignores line breaks in them, as kube-apiserver does. Throws StatusFailure. */
export const decodeValues = (kind: string, texts: StringMap): Readonly<Record<string, Uint8Array>> =>
  Object.fromEntries(
    Object.entries(texts).map(([key, text]) => {
      const joined = (text ?? '').replaceAll(/[\r\n]/g, '')
      if (!BASE64.test(joined)) {
        const at = /^[A-Za-z0-9+/]*/.exec(joined)![0].length
        throw badRequest(
          `${kind} in version "v1" cannot be handled as a ${kind}: illegal base64 data at input byte ${at}`,
        )
      }
      return [key, Buffer.from(joined, 'base64')]
    }),
  )

export const isText = (base64: string): boolean => isUtf8(Buffer.from(base64, 'base64'))

export const keyProblems = (field: string, texts: StringMap): readonly FieldProblem[] =>
  Object.keys(texts).flatMap(key => {
    const problems = []
    if (key.length > KEY_LENGTH_MAX) problems.push(`must be no more than ${KEY_LENGTH_MAX} characters`)
    if (!KEY.test(key))
      problems.push(
        "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')",
      )
    if (key === '.') problems.push("must not be '.'")
    else if (key === '..') problems.push("must not be '..'")
    else if (key.startsWith('..')) problems.push("must not start with '..'")
    return problems.map(why => invalidValue(`${field}[${key}]`, key, why))
  })

export const sizeProblems = (
  field: string,
  values: Readonly<Record<string, Uint8Array>>,
): readonly FieldProblem[] => {
  const size = Object.values(values).reduce((sum, { byteLength }) => sum + byteLength, 0)
  return size <= BYTES_MAX ? [] : [tooLong(field, BYTES_MAX)]
}

/** Rejects changes to `fields` of an object that has `immutable: true`. */
export const immutableProblems = (
  document: KubernetesObject,
  before: KubernetesObject | null,
  fields: readonly string[],
): readonly FieldProblem[] => {
  if (before?.immutable !== true) return []
  const changed = fields.filter(
    field => JSON.stringify(sorted(document, field)) !== JSON.stringify(sorted(before, field)),
  )
  return [...(document.immutable === true ? [] : ['immutable']), ...changed].map(field =>
    forbiddenField(field, 'field is immutable when `immutable` is set'),
  )
}

const sorted = (document: KubernetesObject, field: string): readonly (readonly [string, string])[] =>
  Object.entries(stringsOf(document, field)).sort(([a], [b]) => (a < b ? -1 : 1))
