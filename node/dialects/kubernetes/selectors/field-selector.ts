/**
 * Parses field selectors, such as `status.phase=Running,metadata.name!=web`. Each kind supports the same few fields as
 * in kube-apiserver.
 */
import type { Json, JsonMap } from '../../../api/manifests/json.ts'
import { type KindNames, resourceName } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'

export type FieldSelector = (object: KubernetesObject) => boolean

/** The path of a selectable field, and the value to assume if the field is absent. */
type Field = { readonly path: string; readonly absent?: string }
type Fields = Readonly<Record<string, Field>>

const fields = (names: string): Fields =>
  Object.fromEntries(names.split(' ').map(name => [name, { path: name }]))

const COMMON = fields('metadata.name metadata.namespace')
const referenceFields = (name: string): Fields =>
  fields(
    ['kind', 'namespace', 'name', 'uid', 'apiVersion', 'resourceVersion', 'fieldPath']
      .map(part => `${name}.${part}`)
      .join(' '),
  )

const FIELDS: Readonly<Record<string, Fields>> = {
  pods: {
    ...fields(
      'spec.nodeName spec.restartPolicy spec.schedulerName spec.serviceAccountName status.phase status.podIP status.nominatedNodeName',
    ),
    'spec.host': { path: 'spec.nodeName' },
    'spec.hostNetwork': { path: 'spec.hostNetwork', absent: 'false' },
    'status.podIPs': { path: 'status.podIP' },
  },
  nodes: { 'spec.unschedulable': { path: 'spec.unschedulable', absent: 'false' } },
  replicationcontrollers: { 'status.replicas': { path: 'status.replicas', absent: '0' } },
  events: {
    ...fields('reason type'),
    ...referenceFields('involvedObject'),
    source: { path: 'source.component' },
    reportingComponent: { path: 'reportingComponent' },
  },
  'events.events.k8s.io': {
    ...fields('reason type reportingController'),
    ...referenceFields('regarding'),
  },
  namespaces: fields('status.phase'),
  secrets: fields('type'),
  services: fields('spec.clusterIP spec.type'),
  'jobs.batch': { 'status.successful': { path: 'status.succeeded', absent: '0' } },
}

type Term = { readonly field: Field; readonly isEqual: boolean; readonly value: string }

/** Throws an `Error` if the selector is invalid. */
export const parseFieldSelector = (text: string, kind: KindNames): FieldSelector => {
  const terms = splitTerms(text).map(term => parseTerm(term, text, kind))
  return object =>
    terms.every(
      ({ field: { path, absent = '' }, isEqual, value }) =>
        ((valueAt(object, path) ?? absent) === value) === isEqual,
    )
}

const parseTerm = (term: string, text: string, kind: KindNames): Term => {
  const match = /^(.*?)(!=|==|=)(.*)$/s.exec(term)
  if (match === null) throw new Error(`invalid selector: '${text}'; can't understand '${term}'`)
  const [, name, operator, value] = match as unknown as readonly [string, string, string, string]
  return { field: fieldOf(name, kind), isEqual: operator !== '!=', value: unescaped(value) }
}

/** Splits a selector at each unescaped comma. */
const splitTerms = (text: string): readonly string[] =>
  (text.match(/(?:\\.|[^\\,])+/gs) ?? []).filter(term => term !== '')

const unescaped = (value: string): string =>
  value.replace(/\\(.?)|=/gs, (sequence, character?: string) => {
    if (character === undefined)
      throw new Error(`invalid field selector: unescaped character in value: ${sequence.codePointAt(0)}`)
    if (character !== '' && '\\,='.includes(character)) return character
    throw new Error(`invalid field selector: invalid escape sequence: ${sequence}`)
  })

const fieldOf = (name: string, kind: KindNames): Field => {
  const own = FIELDS[resourceName(kind)]
  const known = { ...COMMON, ...own }
  if (Object.hasOwn(known, name)) return known[name]!
  if (kind.kind === 'Job') throw new Error(`field label ${JSON.stringify(name)} not supported for Job`)
  throw new Error(
    own === undefined
      ? `${JSON.stringify(name)} is not a known field selector: only "metadata.name", "metadata.namespace"`
      : `field label not supported: ${name}`,
  )
}

const valueAt = (object: KubernetesObject, path: string): string | undefined => {
  let value = object as unknown as Json | undefined
  for (const name of path.split('.')) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined
    value = (value as JsonMap)[name]
  }
  return value === undefined || value === null ? undefined : String(value)
}
