/** What a container may learn about its pod and its node, as text. Pure. */
import {
  bareName,
  type ContainerSpec,
  type Labels,
  namespaceOf,
  type PodInfo,
} from '../../../scheduler/index.ts'
import { hostnameOf, ownNameOf, type RunSource } from './assignments.ts'

/** Null: there is no such label. */
export const podInfoOf = (
  info: PodInfo,
  source: RunSource,
  { name, resources }: ContainerSpec,
): string | null => {
  const { pod, node, template } = source
  const label = /^(pod|node)\.labels\.(.+)$/s.exec(info)
  if (label !== null) return (label[1] === 'pod' ? template.labels : node.labels)[label[2] ?? ''] ?? null
  const values: Readonly<Record<string, () => string>> = {
    'pod.id': () => pod.id,
    'pod.name': () => ownNameOf(source),
    'pod.namespace': () => namespaceOf(pod.workload),
    'pod.workload': () => bareName(pod.workload),
    'pod.slot': () => String(pod.slot),
    'pod.index': () => String(pod.slot - 1),
    'pod.hostname': () => hostnameOf(source),
    'pod.labels': () => linesOf(template.labels),
    'node.id': () => node.id,
    'node.name': () => node.name,
    'node.address': () => node.address,
    'node.labels': () => linesOf(node.labels),
    'container.name': () => name,
    'container.cpuMillis': () => String(resources.cpuMillis),
    'container.memoryBytes': () => String(resources.memoryBytes),
  }
  return values[info]?.() ?? null
}

/** `app="web"`: the format of label files in the downward API. */
const linesOf = (labels: Labels): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}\n`)
    .sort()
    .join('')
