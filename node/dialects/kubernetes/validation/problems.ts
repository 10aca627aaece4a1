/** Constructors for field errors, with the wording of Kubernetes' `field.Error`. */
import type { FieldProblem } from '../core/kind.ts'

/** Quotes a string as Go's `%q` does. */
const quoted = (text: string): string => JSON.stringify(text).replace(/\\u00([01][0-9a-f])/g, '\\x$1')

/** Formats a value as Kubernetes does in field errors. */
const formatValue = (value: unknown): string =>
  typeof value === 'string'
    ? quoted(value)
    : value === undefined || value === null
      ? 'null'
      : isStrings(value)
        ? `[]string{${value.map(quoted).join(', ')}}`
        : typeof value === 'object'
          ? JSON.stringify(value)
          : String(value)

const isStrings = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every(item => typeof item === 'string')

/** Flattens field errors and drops false entries, so that callers can write `condition && problem`. */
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
  message: `Invalid value: ${formatValue(value)}: ${why}`,
})

export const notSupported = (field: string, value: unknown, supported: readonly string[]): FieldProblem => ({
  reason: 'FieldValueNotSupported',
  field,
  message: `Unsupported value: ${formatValue(value)}: supported values: ${supported.map(formatValue).join(', ')}`,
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
  message: `Duplicate value: ${formatValue(value)}`,
})

/** The error for a field that refers to something missing from the object, such as a volume. */
export const fieldNotFound = (field: string, value: unknown): FieldProblem => ({
  reason: 'FieldValueNotFound',
  field,
  message: `Not found: ${formatValue(value)}`,
})
