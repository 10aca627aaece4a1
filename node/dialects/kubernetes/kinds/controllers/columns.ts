/** `kubectl get` columns that several controller kinds share. */
import { type Json, type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import type { Column } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'

export const numberOf = (object: KubernetesObject, part: 'spec' | 'status', field: string): number =>
  Number(mapOf(object, part)[field] ?? 0)

export const count = (name: string, part: 'spec' | 'status', field: string): Column => ({
  name,
  type: 'integer',
  cell: object => numberOf(object, part, field),
})

export const readyColumn: Column = {
  name: 'Ready',
  cell: object => `${numberOf(object, 'status', 'readyReplicas')}/${numberOf(object, 'spec', 'replicas')}`,
}

type Containers = readonly { readonly name: string; readonly image?: string }[]

const containersOf = (object: KubernetesObject): Containers => {
  const spec = mapOf(object, 'spec')
  const { template = mapOf(spec, 'jobTemplate', 'spec').template } = spec
  return (mapOf({ template: template ?? {} }, 'template', 'spec').containers ?? []) as Json as Containers
}

const containerColumn = (name: string, format: (container: Containers[number]) => string): Column => ({
  name,
  isWide: true,
  cell: object => containersOf(object).map(format).join(','),
})

export const containerColumns: readonly Column[] = [
  containerColumn('Containers', ({ name }) => name),
  containerColumn('Images', ({ image = '' }) => image),
]

/** Formats a label selector, such as `app=web,tier in (a,b)`. */
export const formatSelector = (selector: JsonMap): string => {
  const { matchLabels = {}, matchExpressions = [] } = selector
  const labels = Object.entries(matchLabels as JsonMap).map(([key, value]) => `${key}=${value}`)
  type Expression = { readonly key: string; readonly operator: string; readonly values?: readonly string[] }
  const expressions = (matchExpressions as Json as readonly Expression[]).map(
    ({ key, operator, values = [] }) => {
      if (operator === 'Exists') return key
      if (operator === 'DoesNotExist') return `!${key}`
      return `${key} ${operator === 'In' ? 'in' : 'notin'} (${values.join(',')})`
    },
  )
  return [...labels, ...expressions].join(',') || '<none>'
}

export const selectorColumn: Column = {
  name: 'Selector',
  isWide: true,
  cell: object => formatSelector(mapOf(object, 'spec', 'selector')),
}
