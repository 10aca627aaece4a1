/** Which pods an affinity means. All pods of a workload and generation are meant, or none. */
import type { PodAffinity } from '../../model/placement.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { bareName, inNamespace, namespaceOf } from '../../names/namespace.ts'
import { isForbidding, testOf } from '../nodes/match.ts'

type Meant = Pick<WorkloadSpec, 'name' | 'pod'>

/** `redis:7` is also meant by `redis`, as in classic Swarm. */
const repositoryOf = (image: string): string => image.replace(/@.*$/, '').replace(/:[^/:]*$/, '')

const valuesOf = ({ name, pod }: Meant, attribute: string): readonly (string | undefined)[] => {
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

/** `owner`: the workload that has the affinity. Without `pod.namespace`, only pods of its namespace are meant. */
export const isSelected = (selector: PodAffinity['selector'], owner: string, meant: Meant): boolean => {
  if (selector === 'self') return meant.name === owner
  const isAnywhere = selector.some(({ attribute }) => attribute === 'pod.namespace')
  if (!isAnywhere && namespaceOf(meant.name) !== namespaceOf(owner)) return false
  return selector.every(constraint => {
    const test = testOf(constraint)
    const values = valuesOf(meant, constraint.attribute)
    // With several values, one must match. A condition that forbids something needs all of them.
    return isForbidding(constraint) ? values.every(test) : values.some(test)
  })
}

/** The only workload that it means, if it names one. */
export const workloadIn = (selector: PodAffinity['selector'], owner: string): string | null => {
  const [only, ...others] = selector === 'self' ? [] : selector
  const isNamed = only?.attribute === 'pod.workload' && only.operator === '==' && !only.negated
  return isNamed && others.length === 0 ? inNamespace(namespaceOf(owner), only.values[0]!) : null
}
