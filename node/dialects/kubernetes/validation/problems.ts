/** Problems of fields in the words of the original server. */
import type { FieldProblem } from '../core/kind.ts'

/** As Go quotes a text. */
const quoted = (text: string): string => JSON.stringify(text).replace(/\\u00([01][0-9a-f])/g, '\\x$1')

/** As Go prints a value. */
const shown = (value: unknown): string =>
  typeof value === 'string'
    ? quoted(value)
    : value === undefined || value === null
      ? 'null'
      : isTexts(value)
        ? `[]string{${value.map(quoted).join(', ')}}`
        : typeof value === 'object'
          ? JSON.stringify(value)
          : String(value)

const isTexts = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every(item => typeof item === 'string')

/** Those whose condition holds. */
export const problemsIn = (
  ...problems: readonly (FieldProblem | readonly FieldProblem[] | false | undefined)[]
): readonly FieldProblem[] => problems.flatMap(problem => problem || [])

/** `why` may be empty. */
export const required = (field: string, why = ''): FieldProblem => ({
  reason: 'FieldValueRequired',
  field,
  message: `Required value${why === '' ? '' : `: ${why}`}`,
})

export const invalidValue = (field: string, value: unknown, why: string): FieldProblem => ({
  reason: 'FieldValueInvalid',
  field,
  message: `Invalid value: ${shown(value)}: ${why}`,
})

export const notSupported = (field: string, value: unknown, supported: readonly string[]): FieldProblem => ({
  reason: 'FieldValueNotSupported',
  field,
  message: `Unsupported value: ${shown(value)}: supported values: ${supported.map(shown).join(', ')}`,
})

export const forbiddenField = (field: string, why: string): FieldProblem => ({
  reason: 'FieldValueForbidden',
  field,
  message: `Forbidden: ${why}`,
})

export const tooLong = (field: string, bytesMax: number): FieldProblem => ({
  reason: 'FieldValueTooLong',
  field,
  message: `Too long: may not be more than ${bytesMax} bytes`,
})

export const immutable = (field: string, value: unknown): FieldProblem =>
  invalidValue(field, value, 'field is immutable')

export const duplicate = (field: string, value: unknown): FieldProblem => ({
  reason: 'FieldValueDuplicate',
  field,
  message: `Duplicate value: ${shown(value)}`,
})

/** It names something that the object does not have. */
export const notThere = (field: string, value: unknown): FieldProblem => ({
  reason: 'FieldValueNotFound',
  field,
  message: `Not found: ${shown(value)}`,
})
