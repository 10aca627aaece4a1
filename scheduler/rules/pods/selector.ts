/** Evaluates the pod selector of an affinity. A selector matches either all pods of a workload's generation or none. */
import type { PodAffinity } from '../../model/placement.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { bareName, inNamespace, namespaceOf } from '../../names/namespace.ts'
import { isForbidding, testOf } from '../nodes/match.ts'

type Candidate = Pick<WorkloadSpec, 'name' | 'pod'>

/** Strips the tag and digest, so that the selector `redis` also matches `redis:7`, as in classic Swarm. */
const repositoryOf = (image: string): string => image.replace(/@.*$/, '').replace(/:[^/:]*$/, '')

const valuesOf = ({ name, pod }: Candidate, attribute: string): readonly (string | undefined)[] => {
  switch (attribute) {
    case 'pod.workload':
      return [bareName(name)]
    case 'pod.namespace':
      return [namespaceOf(name)]
    case 'pod.image':
      return pod.containers.flatMap(({ image }) => (image === null ? [] : [image, repositoryOf(image)]))
    default:
      return [Object.hasOwn(pod.labels, attribute) ? pod.labels[attribute] : undefined]
  }
}

/**
 * `owner` is the workload that declares the affinity. Unless the selector names `pod.namespace`, it matches only in the
 * owner's namespace.
 */
export const isSelected = (selector: PodAffinity['selector'], owner: string, spec: Candidate): boolean => {
  if (selector === 'self') return spec.name === owner
  const isAnywhere = selector.some(({ attribute }) => attribute === 'pod.namespace')
  if (!isAnywhere && namespaceOf(spec.name) !== namespaceOf(owner)) return false
  return selector.every(constraint => {
    const test = testOf(constraint)
    const values = valuesOf(spec, constraint.attribute)
    // If the attribute has several values, one must pass. For an excluding operator such as `!=`, all must pass.
    return isForbidding(constraint) ? values.every(test) : values.some(test)
  })
}

/** Returns the workload's name if the selector is exactly `pod.workload == NAME`, or else null. */
export const workloadIn = (selector: PodAffinity['selector'], owner: string): string | null => {
  const [only, ...others] = selector === 'self' ? [] : selector
  const isNamed = only?.attribute === 'pod.workload' && only.operator === '==' && !only.negated
  return isNamed && others.length === 0 ? inNamespace(namespaceOf(owner), only.values[0]!) : null
}
