/**
 * Translates between label selectors (`matchLabels`, `matchExpressions`, node selector terms) and Tutti constraints.
 * Pure.
 */
import type { Constraint } from '../../../../scheduler/index.ts'
import { withUnameArch } from '../../../api/manifests/architectures.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { labelValue } from './node-labels.ts'

type Condition = Omit<Constraint, 'hard' | 'weight'>
/** Whether a constraint is required (`hard`), or preferred with a weight. */
export type Strength = Pick<Constraint, 'hard' | 'weight'>
export const HARD: Strength = { hard: true, weight: 1 }

const readExpression = (fields: DocumentReader, attributeOf: (key: string) => string): Condition => {
  const attribute = attributeOf(fields.text('key'))
  const [operator, values] = [fields.text('operator'), fields.texts('values')]
  const [value = ''] = values
  switch (operator) {
    case 'In':
      return values.length === 1
        ? { attribute, operator: '==', values: [value] }
        : { attribute, operator: 'in', values }
    case 'NotIn':
      return values.length === 1
        ? { attribute, operator: '!=', values: [value] }
        : { attribute, operator: 'notin', values }
    case 'Exists':
      return { attribute, operator: 'exists', values: [] }
    case 'Gt':
    case 'Lt':
      return { attribute, operator: operator === 'Gt' ? '>' : '<', values: [value] }
    case 'DoesNotExist':
      return { attribute, operator: 'exists', values: [], negated: true }
    default:
      throw new Failure('E_INVALID', {
        message: `the operator ${operator} of ${attribute} is not supported`,
        why: 'the supported operators are In, NotIn, Exists, DoesNotExist, Gt and Lt',
      })
  }
}

export const readExpressions = (
  fields: DocumentReader,
  { hard, weight }: Strength,
  attributeOf: (key: string) => string = key => key,
): readonly Constraint[] => [
  ...Object.entries(fields.textMap('matchLabels')).map(
    ([key, value]) =>
      ({ attribute: attributeOf(key), operator: '==', values: [value], hard, weight }) as const,
  ),
  ...[...fields.maps('matchExpressions'), ...fields.maps('matchFields')].map(expression => ({
    ...withUnameArch(readExpression(expression, attributeOf)),
    hard,
    weight,
  })),
]

/** Null if Kubernetes has no equivalent operator. */
export const writeExpression = (
  { attribute, operator, values, negated }: Condition,
  labelOf: (attribute: string) => string = attribute => attribute,
): JsonMap | null => {
  if (operator === 'regex') return null
  if (operator === '>' || operator === '<')
    return negated ? null : { key: labelOf(attribute), operator: operator === '>' ? 'Gt' : 'Lt', values }
  const isNegative = (operator === '!=' || operator === 'notin') !== (negated === true)
  const rendered = [...new Set(values.map(value => labelValue(attribute, value)))]
  const name = operator === 'exists' ? (negated ? 'DoesNotExist' : 'Exists') : isNegative ? 'NotIn' : 'In'
  return omitEmpty({ key: labelOf(attribute), operator: name, values: rendered })
}

export const writeSelector = (constraints: readonly Constraint[]): JsonMap => {
  const isLabel = ({ operator, negated }: Constraint): boolean => operator === '==' && !negated
  return omitEmpty({
    matchLabels: Object.fromEntries(
      constraints.filter(isLabel).map(({ attribute, values }) => [attribute, values[0] ?? '']),
    ),
    matchExpressions: constraints
      .filter(constraint => !isLabel(constraint))
      .flatMap(constraint => writeExpression(constraint) ?? []),
  })
}
