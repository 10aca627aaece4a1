/** Parses the query parameters of a write: CreateOptions, UpdateOptions and PatchOptions. */
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../core/errors.ts'
import type { FieldProblem } from '../core/kind.ts'
import {
  forbiddenField,
  invalidValue,
  notSupported,
  problemsIn,
  required,
  tooLong,
} from '../validation/problems.ts'

export type WriteOptions = {
  /** Runs all checks, but writes nothing. */
  readonly isDryRun: boolean
  /** The field manager, such as `kubectl-client-side-apply`. */
  readonly manager: string
  /** How to handle unknown and duplicate fields. */
  readonly fieldValidation: 'Ignore' | 'Warn' | 'Strict'
  /** Whether server-side apply takes over conflicting fields. Null if the parameter is absent. */
  readonly force: boolean | null
}

const MANAGER_BYTES_MAX = 128
const FIELD_VALIDATIONS = ['Ignore', 'Warn', 'Strict'] as const

/** `kind` names the options in errors. `isApply` is true for server-side apply. Throws 422. */
export const parseWriteOptions = (
  request: ApiRequest,
  kind: 'CreateOptions' | 'UpdateOptions' | 'PatchOptions',
  isApply = false,
): WriteOptions => {
  const { query, parameters, headers } = request
  const { fieldManager = '', fieldValidation = 'Warn', force } = query
  const validation = FIELD_VALIDATIONS.find(name => name === (fieldValidation || 'Warn'))
  const isForced = kind === 'PatchOptions' && !isApply && force !== undefined
  const problems = problemsIn(
    isApply && fieldManager === '' && required('fieldManager', 'is required for apply patch'),
    isForced && forbiddenField('force', 'may not be specified for non-apply patch'),
    managerProblems(fieldManager),
    dryRunProblems(parameters.dryRun ?? []),
    !validation && notSupported('fieldValidation', fieldValidation, ['', 'Ignore', 'Strict', 'Warn']),
  )
  if (problems.length > 0) throw invalidOptions(kind, problems)
  return {
    isDryRun: (parameters.dryRun ?? []).length > 0,
    manager: fieldManager || managerOf(headers['user-agent'] ?? ''),
    fieldValidation: validation!,
    force: force === undefined ? null : force === 'true' || force === '1' || force === '',
  }
}

export const invalidOptions = (kind: string, problems: readonly FieldProblem[]): Error =>
  invalid({ group: 'meta.k8s.io', version: 'v1', kind, plural: '', isNamespaced: false }, '', problems)

export const dryRunProblems = (values: readonly string[]): readonly FieldProblem[] =>
  values.every(value => value === 'All') ? [] : [notSupported('dryRun', values, ['All'])]

const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]|(?! )\p{Zs}/u

const managerProblems = (manager: string): readonly FieldProblem[] => {
  if (Buffer.byteLength(manager) > MANAGER_BYTES_MAX) return [tooLong('fieldManager', MANAGER_BYTES_MAX)]
  const found = UNPRINTABLE.exec(manager)
  if (found === null) return []
  const code = found[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')
  return [invalidValue('fieldManager', manager, `invalid character U+${code} (at position ${found.index})`)]
}

/** The default field manager is the product in the User-Agent: `kubectl` for `kubectl/v1.32.4 (linux/amd64)`. */
const managerOf = (userAgent: string): string =>
  [...userAgent.split('/', 1)[0]!]
    .filter(character => !UNPRINTABLE.test(character))
    .join('')
    .slice(0, MANAGER_BYTES_MAX)
