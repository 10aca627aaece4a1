/** Validates the metadata that objects of every kind have. */
import type { FieldProblem, KindNames } from '../core/kind.ts'
import type { KubernetesObject, Metadata, OwnerReference } from '../core/object.ts'
import {
  dnsLabel,
  dnsLabelWithLetter,
  dnsSubdomain,
  labelValue,
  type NameCheck,
  pathSegment,
  qualifiedName,
} from './names.ts'
import { forbiddenField, immutable, invalidValue, problemsIn, required, tooLong } from './problems.ts'

/** The limit on the total size of keys and values. */
const ANNOTATIONS_BYTES_MAX = 256 * 1024

const nameCheckOf = ({ group, plural }: KindNames): NameCheck => {
  if (group === 'rbac.authorization.k8s.io') return pathSegment
  if (group === '' && plural === 'namespaces') return dnsLabel
  return group === '' && plural === 'services' ? dnsLabelWithLetter : dnsSubdomain
}

/** `before` is null for a new object. */
export const metadataProblems = (
  names: KindNames,
  { metadata }: KubernetesObject,
  before: KubernetesObject | null,
): readonly FieldProblem[] => [
  ...(before === null ? nameProblems(names, metadata) : changeProblems(metadata, before.metadata)),
  ...labelProblems('metadata.labels', metadata.labels ?? {}),
  ...annotationProblems(metadata.annotations ?? {}),
  ...ownerProblems(metadata.ownerReferences ?? []),
  ...finalizerProblems(metadata.finalizers ?? []),
]

const nameProblems = (names: KindNames, { name, generateName = '' }: Metadata): readonly FieldProblem[] => {
  const check = nameCheckOf(names)
  // A random suffix follows `generateName`, so it may end with a dash.
  const prefix = generateName === '' ? [] : check(generateName.replace(/.-$/, 'a'))
  return problemsIn(
    prefix.map(why => invalidValue('metadata.generateName', generateName, why)),
    name === '' && required('metadata.name', 'name or generateName is required'),
    name !== '' && check(name).map(why => invalidValue('metadata.name', name, why)),
  )
}

const changeProblems = (after: Metadata, before: Metadata): readonly FieldProblem[] => {
  const fresh = (after.finalizers ?? []).filter(finalizer => !before.finalizers?.includes(finalizer)).sort()
  const list = fresh.map(text => JSON.stringify(text)).join(', ')
  const why = `no new finalizers can be added if the object is being deleted, found new finalizers []string{${list}}`
  const isLate = before.deletionTimestamp !== undefined && fresh.length > 0
  return problemsIn(
    isLate && forbiddenField('metadata.finalizers', why),
    after.uid !== undefined && after.uid !== before.uid && immutable('metadata.uid', after.uid),
  )
}

export const labelProblems = (
  field: string,
  labels: Readonly<Record<string, string>>,
): readonly FieldProblem[] =>
  Object.entries(labels).flatMap(([key, value]) => [
    ...qualifiedName(key).map(why => invalidValue(field, key, why)),
    ...labelValue(value).map(why => invalidValue(field, value, why)),
  ])

const annotationProblems = (annotations: Readonly<Record<string, string>>): readonly FieldProblem[] => {
  const field = 'metadata.annotations'
  const bytes = Object.entries(annotations)
    .flat()
    .reduce((sum, text) => sum + Buffer.byteLength(text), 0)
  return problemsIn(
    Object.keys(annotations).flatMap(key =>
      qualifiedName(key.toLowerCase()).map(why => invalidValue(field, key, why)),
    ),
    bytes > ANNOTATIONS_BYTES_MAX && tooLong(field, ANNOTATIONS_BYTES_MAX),
  )
}

const ownerProblems = (owners: readonly OwnerReference[]): readonly FieldProblem[] => {
  const field = 'metadata.ownerReferences'
  const controllers = owners.filter(({ controller }) => controller === true)
  const [first, second] = controllers.map(({ kind, name }) => `${kind}/${name}`)
  const why = `Only one reference can have Controller set to true. Found "true" in references for ${first} and ${second}`
  const fieldNames = { apiVersion: 'version', kind: 'kind', name: 'name', uid: 'uid' }
  return problemsIn(
    owners.flatMap(owner =>
      (['apiVersion', 'kind', 'name', 'uid'] as const)
        .filter(part => !owner[part])
        .map(part => invalidValue(`${field}.${part}`, '', `${fieldNames[part]} must not be empty`)),
    ),
    second !== undefined && invalidValue(field, owners, why),
  )
}

/** The only finalizer names that are valid without a domain prefix. */
const STANDARD_FINALIZERS = ['kubernetes', 'orphan', 'foregroundDeletion']

const finalizerProblems = (finalizers: readonly string[]): readonly FieldProblem[] => {
  const why = 'name is neither a standard finalizer name nor is it fully qualified'
  return problemsIn(
    finalizers.flatMap(finalizer =>
      qualifiedName(finalizer).map(problem => invalidValue('metadata.finalizers', finalizer, problem)),
    ),
    ...finalizers.map(
      (finalizer, at) =>
        !finalizer.includes('/') &&
        !STANDARD_FINALIZERS.includes(finalizer) &&
        invalidValue(`metadata.finalizers[${at}]`, finalizer, why),
    ),
  )
}
