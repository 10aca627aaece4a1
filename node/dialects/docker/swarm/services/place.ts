/** Translates a service's placement constraints and preferences. Pure. */
import type { Constraint, PlacePolicy } from '../../../../../scheduler/index.ts'
import { withUnameArch } from '../../../../api/manifests/architectures.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

const CONSTRAINT = /^([\w./-]+)\s*(==|!=)\s*(\S.*)?$/
const LABEL = /^(?:node|engine)\.labels\.(.+)$/i
const ATTRIBUTES: Readonly<Record<string, string>> = {
  'node.id': 'node.id',
  'node.hostname': 'node.name',
  'node.platform.os': 'node.os',
  'node.platform.arch': 'node.arch',
}
/** Constraint attributes that do not apply to Tutti's nodes, with the reason. */
const WITHOUT_EFFECT: Readonly<Record<string, string>> = { 'node.role': 'all nodes of Tutti are equal' }

/** Returns a constraint's merge key, which ignores whitespace. */
export const constraintKey = (item: Json): string => String(item).replace(/\s+/g, '')

const parseConstraint = (
  text: string,
): readonly [attribute: string, operator: Constraint['operator'], value: string] => {
  const [, attribute = '', operator, value = ''] = CONSTRAINT.exec(text.trim()) ?? []
  if (operator === '==' || operator === '!=') return [attribute, operator, value]
  throw invalid({
    message: `invalid constraint "${text}"`,
    why: 'it must be such as node.labels.zone==east or node.hostname!=ash',
  })
}

const readConstraint = (text: string): readonly Constraint[] => {
  const [attribute, operator, value] = parseConstraint(text)
  if (Object.hasOwn(WITHOUT_EFFECT, attribute)) return []
  const name = LABEL.exec(attribute)?.[1] ?? (Object.hasOwn(ATTRIBUTES, attribute) && ATTRIBUTES[attribute])
  if (name) return [withUnameArch({ attribute: name, operator, values: [value], hard: true, weight: 1 })]
  throw invalid({
    message: `invalid constraint "${text}"`,
    why: 'it must be about node.labels.NAME, node.hostname, node.id or node.platform',
  })
}

/** Returns a warning for each constraint that is accepted but ignored. */
export const constraintWarnings = (texts: readonly string[]): readonly string[] =>
  texts.flatMap(text => {
    const [attribute] = parseConstraint(text)
    const why = Object.hasOwn(WITHOUT_EFFECT, attribute) ? WITHOUT_EFFECT[attribute] : undefined
    return why === undefined ? [] : [`the constraint ${text} has no effect: ${why}`]
  })

export const readPlace = (task: DocumentReader): PlacePolicy => {
  const fields = task.map('Placement')
  return {
    strategy: 'spread',
    constraints: fields.texts('Constraints').flatMap(readConstraint),
    spread: fields.maps('Preferences').map(preference => {
      const descriptor = preference.map('Spread').text('SpreadDescriptor')
      const label = LABEL.exec(descriptor)?.[1]
      if (label !== undefined) return label
      throw invalid(`a preference must be such as spread=node.labels.zone, got "${descriptor}"`)
    }),
    maxPerNode: fields.number('MaxReplicas', 0) || null,
  }
}

const NAMES = new Map(Object.entries(ATTRIBUTES).map(([name, attribute]) => [attribute, name]))

/** Omits soft constraints and value lists, which Docker cannot represent. */
export const writePlace = ({ constraints, spread, maxPerNode }: PlacePolicy): JsonMap =>
  omitEmpty({
    Constraints: constraints
      .filter(({ operator, hard }) => hard && (operator === '==' || operator === '!='))
      .map(
        ({ attribute, operator, values }) =>
          `${NAMES.get(attribute) ?? `node.labels.${attribute}`}${operator}${values[0]}`,
      ),
    Preferences: spread.map(label => ({ Spread: { SpreadDescriptor: `node.labels.${label}` } })),
    MaxReplicas: maxPerNode,
  })
